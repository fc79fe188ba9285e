import { type ComponentChildren } from 'preact';
import { useRef, useState } from 'preact/hooks';
import { useRoute } from '../shell/router';
import { focusAfterRender } from './focus';

interface FilterGroupProps {
  readonly look?: '' | 'compact' | 'compact inset';
  /** The parameters of the page's URL that are not set in this group. */
  readonly ignored?: readonly string[];
  readonly children: ComponentChildren;
}

/**
 * The filters of a list. On a phone they would push the list off the screen, so they are hidden behind a button, which
 * shows the values that are set.
 */
export function FilterGroup({ look = '', ignored = [], children }: FilterGroupProps) {
  const values = Object.entries(useRoute().query).flatMap(([name, value]) => (ignored.includes(name) ? [] : [value]));
  const group = useRef<HTMLDivElement>(null);
  const [isCollapsed, setCollapsed] = useState(true);
  const expand = (): void => {
    setCollapsed(false);
    focusAfterRender(() => group.current);
  };
  return (
    <div ref={group} class={`filters ${look} ${isCollapsed ? 'collapsed' : ''}`} role="group" aria-label="Filters">
      {isCollapsed && (
        <button class="plain phone-only" onClick={expand}>
          {values.length > 0 ? `Filters: ${values.join(', ')}` : 'Filters'}
        </button>
      )}
      {children}
    </div>
  );
}
