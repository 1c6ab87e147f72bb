import type { VNode } from 'preact';
import { Page } from '../shell/Page';

export function StatusPage(): VNode {
  return <Page title="Status">Not built yet.</Page>;
}
