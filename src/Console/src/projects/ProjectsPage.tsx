import type { VNode } from 'preact';
import { Page } from '../shell/Page';

export function ProjectsPage(): VNode {
  return <Page title="Projects">Not built yet.</Page>;
}
