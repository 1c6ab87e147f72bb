import type { VNode } from 'preact';
import { Page } from '../shell/Page';

export function JobsPage(): VNode {
  return <Page title="Jobs">Not built yet.</Page>;
}
