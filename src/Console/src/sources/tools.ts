// The tools that have a connector.
import { t } from '../i18n/messages';

export const TOOLS: Record<string, { title: string; tokenHint: string }> = {
  'label-studio': {
    title: 'Label Studio',
    tokenHint: t(
      'Create one under Account & Settings → Personal Access Token. On Enterprise, use an owner or ' + 'administrator.',
    ),
  },
  cvat: {
    title: 'CVAT',
    tokenHint: t('Create a read-only one under Profile → Security, or enter NAME:PASSWORD.'),
  },
};
