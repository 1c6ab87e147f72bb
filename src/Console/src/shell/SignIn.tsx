import type { VNode } from 'preact';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { saveCredential } from '../api/credential';
import { Field, Form } from '../ui/Form';
import { ErrorMessage } from '../ui/Messages';
import { Brand } from './Navigation';

const HEADER_SAFE = /^[!-~]+$/;

export function SignIn({ error, onSubmit }: { error?: Error; onSubmit: () => void }): VNode {
  const [wasSubmitted, setWasSubmitted] = useState(false);
  const input = useRef<HTMLInputElement>(null);

  useLayoutEffect(() => {
    document.title = 'Sign in · Pipeline';
    input.current?.focus();
  }, []);

  function submit(values: Record<string, string>): void {
    setWasSubmitted(true);
    const credential = (values.credential ?? '').trim().replace(/^Bearer\s+/i, '');
    if (!HEADER_SAFE.test(credential))
      throw new Error('A key or token has no spaces or accented characters. Copy it again.');
    saveCredential(credential, 'stay' in values);
    onSubmit();
  }

  return (
    <main class="centered">
      <Brand />
      <div class="card stack">
        <h1>Sign in</h1>
        {!wasSubmitted && <ErrorMessage error={error} />}
        <Form submitLabel="Sign in" onSubmit={submit}>
          <Field label="API key or token" hint="If you have none, ask the person who runs Pipeline for a key.">
            <input ref={input} name="credential" type="password" autocomplete="current-password" required />
          </Field>
          <label class="row">
            <input name="stay" type="checkbox" /> Stay signed in on this device
          </label>
        </Form>
      </div>
    </main>
  );
}
