import type { FunctionComponent } from 'preact';
import { ApiError } from '../api/ApiError';
import { useAsync } from '../api/useQuery';
import { t } from '../i18n/messages';

/** A component whose code is downloaded when it is first shown. A failed download is the page's error. */
export function lazy<Props extends object>(load: () => Promise<FunctionComponent<Props>>): FunctionComponent<Props> {
  let Loaded: FunctionComponent<Props> | undefined;
  return props => {
    const { error } = useAsync(Loaded ? null : 'code', async () => {
      Loaded = await load();
    });
    // import() reports a failed download as a TypeError.
    if (error instanceof TypeError)
      throw new ApiError(
        0,
        'unreachable',
        t("This page couldn't be downloaded. Check your connection and that Ingest is running."),
      );
    if (error) throw error;
    return Loaded ? <Loaded {...props} /> : <div aria-busy="true" />;
  };
}
