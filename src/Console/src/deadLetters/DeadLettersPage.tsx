import type { VNode } from 'preact';
import { Page } from '../shell/Page';

export function DeadLettersPage(): VNode {
  return <Page title="DeadLetters">Not built yet.</Page>;
}
