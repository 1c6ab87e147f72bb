import type { VNode } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import type { ApiError } from '../api/ApiError';
import { saveCredential } from '../api/credential';
import { useAction } from '../api/useAction';
import { loadCompanySignIn } from '../company/load';
import { companySettings } from '../company/settings';
import { LanguageSwitch } from '../i18n/LanguageSwitch';
import { t } from '../i18n/messages';
import { Field, Form } from '../ui/Form';
import { ErrorMessage } from '../ui/Messages';
import { Brand } from './Navigation';

const HEADER_SAFE = /^[!-~]+$/;

export function SignIn({ error, onSubmit }: { error?: ApiError; onSubmit: () => void }): VNode {
  const [wasSubmitted, setWasSubmitted] = useState(false);
  const input = useRef<HTMLInputElement>(null);
  const stay = useRef<HTMLInputElement>(null);
  const companyButton = useRef<HTMLButtonElement>(null);
  const company = useAction(async () => {
    setWasSubmitted(true);
    // After a denial, the provider would otherwise try the same account again without asking.
    await (await loadCompanySignIn()).startSignIn(stay.current?.checked === true, error?.code === 'sign_in_denied');
  });

  useLayoutEffect(() => {
    document.title = `${t('Sign in')} · Pipeline`;
    (companyButton.current ?? input.current)?.focus();
  }, []);

  function submit(values: Record<string, string>): void {
    setWasSubmitted(true);
    const credential = (values.credential ?? '').trim().replace(/^Bearer\s+/i, '');
    if (!HEADER_SAFE.test(credential))
      throw new Error(t('A key or token has no spaces or accented characters. Copy it again.'));
    saveCredential(credential, stay.current?.checked === true);
    onSubmit();
  }

  const stayChoice = (
    <label class="row">
      <input ref={stay} type="checkbox" /> {t('Stay signed in on this device')}
    </label>
  );
  return (
    <main class="centered">
      <Brand />
      <div class="card stack">
        <h1>{t('Sign in')}</h1>
        {!wasSubmitted && <ErrorMessage error={error} />}
        {companySettings && (
          <>
            <ErrorMessage error={company.error} />
            {stayChoice}
            <button
              ref={companyButton}
              type="button"
              class="primary company-button"
              aria-busy={company.isRunning}
              onClick={() => company.run()}
            >
              {t('Sign in with your company account')}
            </button>
            <p class="divider muted small">{t('or')}</p>
          </>
        )}
        <Form submitLabel={t('Sign in')} onSubmit={submit}>
          <Field
            label={t('API key or token')}
            hint={!companySettings && t('If you have none, ask the person who runs Pipeline for a key.')}
          >
            <input ref={input} name="credential" type="password" autocomplete="current-password" required />
          </Field>
          {!companySettings && stayChoice}
        </Form>
      </div>
      <LanguageSwitch />
    </main>
  );
}
