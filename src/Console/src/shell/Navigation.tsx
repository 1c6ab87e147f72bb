import type { VNode } from 'preact';
import { useEffect, useState } from 'preact/hooks';
import { readCompanySession, readCredential } from '../api/credential';
import { can, isClient, lacksOperationsApi, me } from '../api/identity';
import { useQuery } from '../api/useQuery';
import { LanguageSwitch } from '../i18n/LanguageSwitch';
import { t } from '../i18n/messages';
import { Dialog } from '../ui/Dialog';
import { Field, Form } from '../ui/Form';
import { Icon } from '../ui/Icon';
import { navigate, pageName, pageUrl, rootUrl } from './location';
import { OperationsHint } from './OperationsHint';
import { PAGES, type PageEntry, type Section } from './pages';
import { toggleTheme } from './theme';

const SECTIONS: Record<Section, string> = {
  team: t('menu::Team'),
  data: t('menu::Data'),
  pipeline: t('menu::Pipeline'),
  more: t('menu::More'),
};

const pagesOf = (section: Section): PageEntry[] =>
  PAGES.filter(page => page.menu?.section === section && page.isAllowed());

export function Brand(): VNode {
  return (
    <span class="brand">
      <img src={`${rootUrl}console/icon.svg`} alt="" width="24" height="24" />
      Pipeline
    </span>
  );
}

export function Navigation({ onSignOut }: { onSignOut: () => void }): VNode {
  const [isOpen, setIsOpen] = useState(false);
  useEffect(() => setIsOpen(false), [location.href]);
  // The API and the names of keys mean nothing to clients.
  const isTeam = !isClient();
  const sections = (Object.keys(SECTIONS) as Section[]).filter(section => pagesOf(section).length > 0);

  return (
    <header class="sidebar">
      <a class="skip-link" href="#main">
        {t('Skip to content')}
      </a>
      <div class="row spread">
        <Brand />
        <button type="button" class="quiet menu-button" aria-expanded={isOpen} onClick={() => setIsOpen(!isOpen)}>
          <Icon name="menu" /> {t('Menu')}
        </button>
      </div>
      <nav aria-label={t('Pages')} data-open={isOpen}>
        {sections.map(section => (
          <MenuSection key={section} section={section} hasLabel={sections.length > 1} />
        ))}
        <div class="account">
          {lacksOperationsApi() && (
            <p class="menu-section">
              <OperationsHint />
            </p>
          )}
          {me.requires_key && me.all_tenants && <TenantPicker />}
          {isTeam && (
            <a href={`${rootUrl}docs`} target="_blank" rel="noreferrer">
              <Icon name="code" /> {t('API reference')}
            </a>
          )}
          <LanguageSwitch />
          <button type="button" onClick={toggleTheme}>
            <Icon name="theme" /> {t('Switch theme')}
          </button>
          {readCredential() && (
            <button type="button" onClick={onSignOut}>
              <Icon name="signOut" /> {t('Sign out')}
            </button>
          )}
          {me.name && (isTeam || readCompanySession()) && <SignedInAs keyName={me.name} />}
        </div>
      </nav>
    </header>
  );
}

/** The name of an annotator's key doesn't say who they are, because it appears in the audit log. */
function SignedInAs({ keyName }: { keyName: string }): VNode {
  const names = useQuery('/api/v1/names', me.user_id && can('figures') ? {} : null).data;
  const person = names?.find(({ kind, id }) => kind === 'user' && id === me.user_id)?.name ?? me.user_id;
  return (
    <p class="menu-section">{t('Signed in as {name}', { name: readCompanySession()?.name || person || keyName })}</p>
  );
}

/** More is folded, unless it has the current page. */
function MenuSection({ section, hasLabel }: { section: Section; hasLabel: boolean }): VNode {
  const [pages, label] = [pagesOf(section), SECTIONS[section]];
  const links = pages.map(
    ({ name, menu, params }) =>
      menu && (
        <a key={name} href={pageUrl(name, params)} aria-current={name === pageName() ? 'page' : undefined}>
          <Icon name={menu.icon} /> {menu.label}
        </a>
      ),
  );
  if (section !== 'more')
    return (
      <div>
        {hasLabel && <p class="menu-heading">{label}</p>}
        {links}
      </div>
    );
  return (
    <details open={pages.some(page => page.name === pageName())}>
      <summary>
        <Icon name="next" /> {label}
      </summary>
      {links}
    </details>
  );
}

function TenantPicker(): VNode {
  const [isOpen, setIsOpen] = useState(false);
  const close = (): void => setIsOpen(false);
  const select = ({ tenant }: Record<string, string>): void => {
    close();
    navigate(pageUrl('', { tenant: tenant?.trim(), project: null, tz: null }));
  };
  return (
    <>
      <button type="button" onClick={() => setIsOpen(true)}>
        <Icon name="layers" /> {t('Tenant: {tenant}', { tenant: me.tenant })}
      </button>
      {isOpen && (
        <Dialog title={t('Switch tenant')} onClose={close}>
          <Form submitLabel={t('Switch')} onSubmit={select} onCancel={close}>
            <Field
              label={t('Tenant')}
              hint={t('If it is empty, work pages show the default tenant and operations show all.')}
            >
              <input name="tenant" defaultValue={me.tenant} maxLength={256} />
            </Field>
          </Form>
        </Dialog>
      )}
    </>
  );
}
