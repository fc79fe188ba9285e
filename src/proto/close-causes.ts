/** The reasons for which a close or a report is refused unless the caller accepts them. Each is also a count in the dry run of a close. */
export const CLOSE_CAUSES = ['uncovered_accounts', 'unswept_grants', 'closing_entries', 'divided_day'] as const;

export type CloseCause = (typeof CLOSE_CAUSES)[number];
