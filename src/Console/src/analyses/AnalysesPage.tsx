import type { VNode } from 'preact';
import { t } from '../i18n/messages';
import { Page } from '../shell/Page';

export function AnalysesPage(): VNode {
  return <Page title={t('Analyses')}>{null}</Page>;
}
