/** An error response of the API. The status is 0 if there was no response. */
export class ApiError extends Error {
  /** The path of the request, if the message is the API's English detail. */
  path?: string;

  constructor(
    readonly status: number,
    readonly code: string,
    message: string,
    readonly problem: Record<string, unknown> = {},
  ) {
    super(message);
  }
}
