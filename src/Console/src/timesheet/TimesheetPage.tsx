import type { VNode } from 'preact';
import { Page } from '../shell/Page';

export function TimesheetPage(): VNode {
  return <Page title="Timesheet">Not built yet.</Page>;
}
