// The key or token lasts as long as the tab, unless the user asks to stay signed in. It never appears in a URL.
const STORAGE_KEY = 'pipeline.key';

export function readCredential(): string | null {
  return sessionStorage.getItem(STORAGE_KEY) ?? localStorage.getItem(STORAGE_KEY);
}

export function saveCredential(credential: string, staySignedIn: boolean): void {
  forgetCredential();
  (staySignedIn ? localStorage : sessionStorage).setItem(STORAGE_KEY, credential);
}

export function forgetCredential(): void {
  sessionStorage.removeItem(STORAGE_KEY);
  localStorage.removeItem(STORAGE_KEY);
}
