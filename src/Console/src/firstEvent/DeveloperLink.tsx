import type { VNode } from 'preact';
import { useLiveQuery } from '../api/useLiveQuery';
import { t } from '../i18n/messages';
import { pageUrl } from '../shell/location';
import { selectedWindow } from '../shell/selection';
import { Banner } from '../ui/Messages';

/** Leads from an installation without projects to Events. Custom events alone create no project. */
export function DeveloperLink(): VNode {
  const hasEvents = !!useLiveQuery('/api/v1/stats/events', { query: selectedWindow() }).data?.events.length;
  const link = (
    <a class="button" href={pageUrl('events')}>
      {hasEvents ? t('See custom events') : t('Send a first event')}
    </a>
  );
  return (
    <Banner tone="accent" action={link}>
      <p class="strong">{hasEvents ? t('Custom events have arrived.') : t('Are you a developer?')}</p>
      {hasEvents
        ? t("They aren't work, so they don't appear under Projects.")
        : t('Send an event from a browser, curl, Kafka or Python, and see its chart in two minutes.')}
    </Banner>
  );
}
