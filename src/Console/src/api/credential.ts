import { companySettings } from '../company/settings';

// The key or token lasts as long as the tab, unless the user asks to stay signed in. It never appears in a URL.
const STORAGE_KEY = 'pipeline.key';

/** Finds and decrypts the tokens of a company account. It is stored as the credential, so a key replaces it. */
export interface CompanySession {
  id: string;
  secret: string;
  name: string;
}

export function readCredential(): string | null {
  return sessionStorage.getItem(STORAGE_KEY) ?? localStorage.getItem(STORAGE_KEY);
}

export function saveCredential(credential: string, staySignedIn: boolean): void {
  forgetCredential();
  (staySignedIn ? localStorage : sessionStorage).setItem(STORAGE_KEY, credential);
}

export function readCompanySession(credential = readCredential()): CompanySession | undefined {
  // A key or token has no spaces.
  const [id, secret, name = ''] = credential?.split(' ') ?? [];
  return companySettings && id && secret ? { id, secret, name: decodeURIComponent(name) } : undefined;
}

export function saveCompanySession({ id, secret, name }: CompanySession, staySignedIn: boolean): void {
  saveCredential(`${id} ${secret} ${encodeURIComponent(name)}`, staySignedIn);
}

export function forgetCredential(): void {
  sessionStorage.removeItem(STORAGE_KEY);
  localStorage.removeItem(STORAGE_KEY);
}

/** Tells the other tabs which credential has signed out, because each has its own sessionStorage and its own data. */
export const signOuts = new BroadcastChannel('pipeline.sign-out');

/** Keeps any other credential, because a key that another tab has saved may be its only copy. */
export function forgetRejectedCredential(credential: string | null): void {
  for (const storage of [sessionStorage, localStorage])
    if (storage.getItem(STORAGE_KEY) === credential) storage.removeItem(STORAGE_KEY);
}
