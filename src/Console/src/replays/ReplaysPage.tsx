import type { VNode } from 'preact';
import { Page } from '../shell/Page';

export function ReplaysPage(): VNode {
  return <Page title="Replays">Not built yet.</Page>;
}
