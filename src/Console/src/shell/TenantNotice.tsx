import type { VNode } from 'preact';
import { me } from '../api/identity';
import { t } from '../i18n/messages';
import { Banner } from '../ui/Messages';
import { pageName, pageUrl, param } from './location';

/** For pages that cover all tenants unless one is selected. */
export function TenantNotice(): VNode | null {
  if (!param('tenant') || !me.requires_key || !me.all_tenants) return null;
  const showAll = (
    <a class="button" href={pageUrl(pageName(), { tenant: null, project: null })}>
      {t('Show all tenants')}
    </a>
  );
  return (
    <Banner tone="accent" action={showAll}>
      {t('This page shows only tenant {tenant}.', { tenant: me.tenant })}
    </Banner>
  );
}
