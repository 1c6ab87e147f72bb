import type { VNode } from 'preact';

export function options(entries: [value: string, label: string][]): VNode[] {
  return entries.map(([value, label]) => (
    <option key={value} value={value}>
      {label}
    </option>
  ));
}
