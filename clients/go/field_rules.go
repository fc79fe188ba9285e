// Code generated from proto by `npm run generate`. DO NOT EDIT.

package ledger

const newestRequiredRules = 9

var fieldRules = []fieldRule{
	{"ledger.v1.AccountSpec.grant", 8, ""},
	{"ledger.v1.AccountSpec.spending_limits", 5, ""},
	{"ledger.v1.AccountUpdate.frozen", 5, ""},
	{"ledger.v1.AccountUpdate.locked", 6, ""},
	{"ledger.v1.AccountUpdate.spending_limits", 5, ""},
	{"ledger.v1.ChartEntrySpec.locked", 6, ""},
	{"ledger.v1.ChartEntrySpec.spending_limits", 5, ""},
	{"ledger.v1.Condition.posted_less_holds_gte", 5, ""},
	{"ledger.v1.FollowUpRequest.divide", 6, "proportional"},
	{"ledger.v1.FollowUpRequest.force", 5, ""},
	{"ledger.v1.FollowUpRequest.ledger", 8, ""},
	{"ledger.v1.FollowUpRequest.return_balances", 5, ""},
	{"ledger.v1.FollowUpRequest.share", 6, ""},
	{"ledger.v1.GetBalanceRequest.grants", 8, ""},
	{"ledger.v1.ListAccountsRequest.by_balance", 9, ""},
	{"ledger.v1.ListAccountsRequest.name_pattern", 9, ""},
	{"ledger.v1.ListAccountsRequest.overdrawn", 5, ""},
	{"ledger.v1.ListAccountsRequest.unswept", 8, ""},
	{"ledger.v1.SendDestination.max", 5, ""},
	{"ledger.v1.SendDestination.up_to", 8, ""},
	{"ledger.v1.SendRequest.force", 5, ""},
	{"ledger.v1.SendRequest.return_balances", 5, ""},
	{"ledger.v1.SendSource.grants", 8, ""},
	{"ledger.v1.SendSource.keep", 5, ""},
	{"ledger.v1.Transfer.force", 5, ""},
	{"ledger.v1.Transfer.return_balances", 5, ""},
}

var valueRules = []valueRule{
	{"ledger.v1.FollowUpRequest.divide", "per_payee", 8},
}
