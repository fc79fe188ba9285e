import { type ComponentChildren } from 'preact';
import { useEffect } from 'preact/hooks';

interface PageProps {
  readonly title: string;
  /** Replaces the title on the page, but not in the browser's tab. */
  readonly heading?: ComponentChildren;
  /** The line above the heading, such as a link to the list. */
  readonly above?: ComponentChildren;
  readonly actions?: ComponentChildren;
  readonly children: ComponentChildren;
}

export function Page({ title, heading, above, actions, children }: PageProps) {
  useEffect(() => {
    document.title = `${title} · ledger-node`;
  }, [title]);
  return (
    <>
      <div class="page-head">
        <div>
          {above && <p class="above">{above}</p>}
          <h1>{heading ?? title}</h1>
        </div>
        <div class="actions">{actions}</div>
      </div>
      {children}
    </>
  );
}

export function Card({
  title,
  aside,
  children,
}: {
  title?: string | undefined;
  aside?: ComponentChildren;
  children: ComponentChildren;
}) {
  return (
    <section class="card">
      {title !== undefined && (
        <div class="card-head">
          <h2>{title}</h2>
          <div class="actions">{aside}</div>
        </div>
      )}
      {children}
    </section>
  );
}

/** A name and a value for the `Facts` list. A fact without a value is left out. */
export type Fact = readonly [name: string, value: ComponentChildren];

/**
 * Shows a list of named values.
 * @param look `facts` is a list with two columns, `amounts` is a list with right-aligned values, and `stats` is a row
 *   of large figures
 */
export function Facts({
  facts,
  look = 'facts',
}: {
  facts: readonly Fact[];
  look?: 'facts' | 'amounts' | 'amounts with-total' | 'stats';
}) {
  const nonEmptyFacts = facts.filter(
    ([, value]) => value !== undefined && value !== null && value !== false && value !== '',
  );
  return (
    <dl class={look}>
      {nonEmptyFacts.map(([name, value]) => (
        <div key={name}>
          <dt>{name}</dt>
          <dd>{value}</dd>
        </div>
      ))}
    </dl>
  );
}

export function Tabs({
  label,
  tabs,
}: {
  label: string;
  tabs: readonly { title: string; href: string; isCurrent: boolean }[];
}) {
  return (
    <nav class="tabs" aria-label={label}>
      {tabs.map(({ title, href, isCurrent }) => (
        <a key={title} href={href} aria-current={isCurrent ? 'page' : undefined}>
          {title}
        </a>
      ))}
    </nav>
  );
}
