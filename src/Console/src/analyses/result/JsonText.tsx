import type { VNode } from 'preact';
import { t } from '../../i18n/messages';
import { Code } from '../../ui/Card';

const SHOWN_CHARACTERS = 20_000;

export function JsonText({ value }: { value: unknown }): VNode {
  // A list of numbers stays on one line.
  const text = JSON.stringify(value, null, 2).replace(/(\d,)\n +(?=[-\d])/g, '$1 ');
  const rest = text.length > SHOWN_CHARACTERS ? `\n… ${t('The download has the rest.')}` : '';
  return <Code value={text.slice(0, SHOWN_CHARACTERS) + rest} />;
}
