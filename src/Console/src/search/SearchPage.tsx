import type { VNode } from 'preact';
import { Page } from '../shell/Page';

export function SearchPage(): VNode {
  return <Page title="Search">Not built yet.</Page>;
}
