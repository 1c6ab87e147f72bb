import type { VNode } from 'preact';
import { Page } from '../shell/Page';

export function PersonPage(): VNode {
  return <Page title="Person">Not built yet.</Page>;
}
