import { t } from '../i18n/messages';

/** Only people who use a company account download its code. */
export function loadCompanySignIn(): Promise<typeof import('./session')> {
  return import('./session').catch(() => {
    throw new Error(t("The code for signing in couldn't be downloaded. Reload the page."));
  });
}
