import { useRef, useState } from 'preact/hooks';

export interface Action<Arguments extends unknown[]> {
  /** Does nothing while an earlier call is running, so a double click sends one request. */
  run: (...args: Arguments) => Promise<void>;
  isRunning: boolean;
  error?: Error;
}

/** Tracks work that the user starts, such as saving a form. */
export function useAction<Arguments extends unknown[]>(work: (...args: Arguments) => unknown): Action<Arguments> {
  const [state, setState] = useState<{ isRunning: boolean; error?: Error }>({ isRunning: false });
  const isRunning = useRef(false);

  async function run(...args: Arguments): Promise<void> {
    if (isRunning.current) return;
    isRunning.current = true;
    setState({ isRunning: true });
    try {
      await work(...args);
      setState({ isRunning: false });
    } catch (error) {
      setState({ isRunning: false, error: error as Error });
    }
    isRunning.current = false;
  }

  return { ...state, run };
}
