import type { VNode } from 'preact';

/** A text is its own label. */
type Option = string | readonly [value: string, label: string];

/** The options of a select. Name the selected one only if the select has no value. */
export function toOptions(entries: Iterable<Option>, selected?: string | null): VNode[] {
  return Array.from(entries, entry => {
    const [value, label] = typeof entry === 'string' ? [entry, entry] : entry;
    return (
      <option key={value} value={value} selected={value === selected || undefined}>
        {label}
      </option>
    );
  });
}
