import type { VNode } from 'preact';
import { ENGLISH } from './messages';

/** Marks text of the API that isn't translated, so that a screen reader pronounces it as English. */
export function english(text: string): VNode {
  return <span lang={ENGLISH}>{text}</span>;
}
