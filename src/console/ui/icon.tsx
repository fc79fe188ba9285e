/** The SVG paths of the icons, as outlines on a grid of 24 by 24. */
const ICON_PATHS = {
  logo: 'M5 6h14M12 6v13M5 11h3M5 15h3M16 11h3',
  home: 'M4 11l8-7 8 7v9h-5v-6H9v6H4z',
  transactions: 'M4 8h15m-4-4 4 4-4 4M20 16H5m4-4-4 4 4 4',
  accounts: 'M3 6h18v13H3zM3 10h18M7 15h4',
  books: 'M12 6v14M12 6C10 4 6 4 3 5v13c3-1 7-1 9 2 2-3 6-3 9-2V5c-3-1-7-1-9 1',
  events: 'M4 17h16l-2-3v-4a6 6 0 0 0-12 0v4zM10 20h4',
  cluster: 'M4 4h16v7H4zM4 13h16v7H4zM8 7.5h.1M8 16.5h.1',
  streams: 'M3 8l9-4 9 4-9 4zM3 12l9 4 9-4M3 16l9 4 9-4',
  webhooks: 'M21 3 3 10l7 4 4 7zM21 3 10 14',
  log: 'M9 6h11M9 12h11M9 18h11M4 6h.1M4 12h.1M4 18h.1',
  search: 'M17 10.5a6.5 6.5 0 1 1-13 0 6.5 6.5 0 0 1 13 0M15 15l5 5',
  copy: 'M9 9h11v11H9zM15 5V4H4v11h1',
  check: 'M5 13l4 4L19 7',
  chevron: 'M9 6l6 6-6 6',
  arrow: 'M5 12h14m-5-5 5 5-5 5',
  close: 'M6 6l12 12M18 6 6 18',
};

export type IconName = keyof typeof ICON_PATHS;

export function Icon({ name }: { name: IconName }) {
  return (
    <svg class="icon" viewBox="0 0 24 24" aria-hidden="true">
      <path d={ICON_PATHS[name]} />
    </svg>
  );
}
