import type { VNode } from 'preact';
import { t } from '../i18n/messages';
import { Page } from '../shell/Page';

export function ToolsPage(): VNode {
  return <Page title={t('Tools')}>{null}</Page>;
}
