import type { ComponentChildren, VNode } from 'preact';
import { useState } from 'preact/hooks';
import { canSeeTeam, me } from '../api/identity';
import { shellText } from '../events/requestText';
import { rich, t } from '../i18n/messages';
import { CopyCode } from '../ui/CopyCode';
import { Choice } from '../ui/Form';
import { Arrival } from './Arrival';
import { BROKER, browser, curl, DEFAULT_TOPIC, KEY, kafka, python, TOPIC } from './snippets';
import './firstEvent.css';

interface Sender {
  label: string;
  snippet: () => string;
  steps: () => ComponentChildren[];
}

const code = (text: ComponentChildren): VNode => <code>{text}</code>;

// Not translated
const COMMANDS = {
  addKey: 'pipeline keys add my-app --role producer',
  wheel: 'pip install ./pipeline_client-*.whl',
  git: 'pip install "git+$GIT_URL#subdirectory=python/client"',
  origin: 'Pipeline__Ingest__AllowedOrigins__0=https://your.site',
};

function keyStep(): ComponentChildren {
  // Not translated
  const tenantFlag = me.tenant === 'default' ? '' : ` --tenant ${shellText(me.tenant)}`;
  return (
    me.requires_key &&
    rich(
      'Replace <code>{key}</code> with a key of tenant {tenant} that has the role producer. An admin creates one ' +
        'with <code>{command}</code>.',
      { code, key: KEY, tenant: me.tenant, command: COMMANDS.addKey + tenantFlag },
    )
  );
}

const BROWSER: Sender = {
  label: t('Browser'),
  snippet: browser,
  steps: () => [
    keyStep(),
    t('Paste this into a web page, and open the page.'),
    me.requires_key
      ? rich(
          "Allow the page's origin in Ingest with <code>{setting}</code>. Until then, events arrive, but the tracker " +
            "can't read the response and sends them again.",
          { code, setting: COMMANDS.origin },
        )
      : rich(
          "Serve the page over HTTP, because Ingest rejects a page that is opened as a file. If it isn't on " +
            'localhost, allow its origin with <code>{setting}</code>. Until then, the tracker keeps the events.',
          { code, setting: COMMANDS.origin },
        ),
  ],
};

// Not translated: these labels are names.
const SENDERS: Sender[] = [
  BROWSER,
  { label: 'curl', snippet: curl, steps: () => [keyStep(), t('Run this in a shell such as Bash.')] },
  {
    label: 'Kafka',
    snippet: kafka,
    steps: () => [
      t('Install the Kafka client kcat.'),
      rich("Replace <code>{broker}</code> with a broker's host and port.", { code, broker: BROKER }),
      me.requires_key
        ? rich('Replace <code>{topic}</code> with the topic that your operator has set up for tenant {tenant}.', {
            code,
            topic: TOPIC,
            tenant: me.tenant,
          })
        : rich('<code>{topic}</code> is the default topic. Your operator may have chosen another.', {
            code,
            topic: DEFAULT_TOPIC,
          }),
      t('Run this in a shell such as Bash.'),
    ],
  },
  {
    label: 'Python',
    snippet: python,
    steps: () => [
      rich(
        "Install the client from a release's wheel with <code>{wheel}</code>, or from Git with <code>{git}</code>.",
        {
          code,
          wheel: COMMANDS.wheel,
          git: COMMANDS.git,
        },
      ),
      keyStep(),
      t('Run this with Python 3.9 or later.'),
    ],
  },
];

/** Shows how to send an event, and its chart once it is stored. */
export function FirstEvent({ onArrival }: { onArrival?: () => void }): VNode {
  const [sender, setSender] = useState(BROWSER);
  const options = SENDERS.map((option): [Sender, string] => [option, option.label]);
  return (
    <div class="stack first-event">
      <div>
        <Choice label={t('Send from')} options={options} value={sender} onChange={setSender} />
      </div>
      <ol>{sender.steps().map((step, i) => step && <li key={i}>{step}</li>)}</ol>
      <CopyCode key={sender.label} value={sender.snippet()} />
      <div class="stack first-event-arrival" aria-live="polite">
        {canSeeTeam() ? (
          <Arrival onArrival={onArrival} />
        ) : (
          <p class="muted">
            {t(
              "Your key can send events, but can't read them. To see the chart, sign in with a key that has the role " +
                'reader, and open Events.',
            )}
          </p>
        )}
      </div>
    </div>
  );
}
