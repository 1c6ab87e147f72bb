// What a response lacks: events that aren't stored, and texts that are hidden.
import type { VNode } from 'preact';
import type { Schema } from '../api/client';
import { rich, t } from '../i18n/messages';
import { Incomplete } from '../shell/Incomplete';
import { formatList } from '../ui/format';
import type { Subject } from './subjects';

/** A hidden text isn't a missing event, so `HiddenTexts` reports it instead. */
export function MissingEvents({ reasons = [] }: { reasons?: Schema<'IncompleteReason'>[] }): VNode {
  return (
    <Incomplete
      title={t('Some events may be missing.')}
      reasons={reasons.filter(({ code }) => code !== 'texts_hidden')}
    />
  );
}

export function HiddenTexts({ subject, keys }: { subject: Subject; keys: string[] }): VNode {
  // Among the events with a name, only interactions have hidden texts.
  const query = new URLSearchParams({ type: subject.type ?? 'user_interaction', field: keys[0] ?? '' });
  // Not translated
  const request = `PUT ops/event-texts?${query}`;
  return (
    <span class="hidden-texts">
      {rich(
        'The texts of {fields} are hidden, because they may hold what people typed. An operator can open a field with ' +
          'a request such as <code>{request}</code>.',
        { fields: formatList(keys), request, code: text => <code>{text}</code> },
      )}
    </span>
  );
}
