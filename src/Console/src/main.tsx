import './styles/base.css';
import './styles/controls.css';
import './styles/content.css';
import { loadLanguage } from './i18n/language';
import { t } from './i18n/messages';
import { rootUrl } from './shell/location';
import { applyTheme } from './shell/theme';

// The browser resolves the icon's relative address again after each navigation.
document.querySelector('link[rel=icon]')?.setAttribute('href', `${rootUrl}console/icon.svg`);
applyTheme();
// Modules translate their constants when they are loaded, so the language comes first.
loadLanguage()
  .then(() => import('./shell/start'))
  .catch(error => {
    document.body.textContent = t('Reload the page. If it fails again, report this message: {error}', {
      error: `${error}`,
    });
  });
