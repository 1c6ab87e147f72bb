import type { VNode } from 'preact';
import { Page } from '../shell/Page';

export function SourcesPage(): VNode {
  return <Page title="Sources">Not built yet.</Page>;
}
