import type { VNode } from 'preact';
import { useLayoutEffect, useState } from 'preact/hooks';
import { request } from '../api/client';
import { readCompanySession, readCredential, saveCredential } from '../api/credential';
import { LanguageSwitch } from '../i18n/LanguageSwitch';
import { rich, t } from '../i18n/messages';
import { rootUrl } from '../shell/location';
import { Brand } from '../shell/Navigation';
import { Form } from '../ui/Form';
import { Banner } from '../ui/Messages';
import { CopyField } from './CopyField';

/** The target of an invitation's link. It sends nothing before the click, because mail scanners open links too. */
export function InvitationPage(): VNode {
  const [key, setKey] = useState<string>();
  const home = `${rootUrl}console/`;

  useLayoutEffect(() => {
    document.title = `${t('Invitation')} · Pipeline`;
    // Opening another link in this tab changes only the fragment.
    addEventListener('hashchange', () => location.reload());
  }, []);

  async function accept(values: Record<string, string>): Promise<void> {
    // Replacing that session would leave it open at the identity provider.
    if (readCompanySession())
      throw new Error(t('Sign out of your company account in Pipeline first. Then open this link again.'));
    const redeemed = await request('post', '/api/v1/access/redemption', { body: { secret: location.hash.slice(1) } });
    setKey(redeemed.key);
    saveCredential(redeemed.key, 'stay' in values);
    history.replaceState(null, '', home);
  }

  return (
    <main class="centered">
      <Brand />
      {key ? (
        <div class="card stack">
          <h1>{t("You're signed in")}</h1>
          <p>
            {t(
              'Save this key like a password. You need it to sign in again or on another device, and it is ' +
                'shown only once.',
            )}
          </p>
          <CopyField label={t('Your key')} value={key} />
          <a class="button primary" href={home}>
            {t('Continue')}
          </a>
        </div>
      ) : (
        <div class="card stack">
          <h1>{t("You're invited")}</h1>
          <p>{t('This link signs you in to Pipeline. It works only once.')}</p>
          {readCredential() && (
            <Banner tone="warn">
              {t("You're already signed in. Accepting replaces that sign-in and uses up the link.")}
            </Banner>
          )}
          <Form submitLabel={t('Accept invitation')} onSubmit={accept}>
            <label class="row">
              <input name="stay" type="checkbox" defaultChecked /> {t('Stay signed in on this device')}
            </label>
          </Form>
          <p class="muted">
            {rich('Already accepted? <link>Open Pipeline</link>', { link: text => <a href={home}>{text}</a> })}
          </p>
        </div>
      )}
      {/* Switching reloads the page, and the key is shown only once. */}
      {!key && <LanguageSwitch />}
    </main>
  );
}
