import type { VNode } from 'preact';
import { Icon } from '../ui/Icon';
import { chooseLanguage, LANGUAGES, languageName } from './language';
import { language, t } from './messages';

export function LanguageSwitch(): VNode {
  return (
    <label class="language-switch">
      <Icon name="globe" />
      <select aria-label={t('Language')} value={language} onChange={e => chooseLanguage(e.currentTarget.value)}>
        {LANGUAGES.map(tag => (
          <option key={tag} value={tag} lang={tag}>
            {languageName(tag)}
          </option>
        ))}
      </select>
    </label>
  );
}
