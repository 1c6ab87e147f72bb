import type { VNode } from 'preact';
import { Page } from '../shell/Page';

export function TaskPage(): VNode {
  return <Page title="Task">Not built yet.</Page>;
}
