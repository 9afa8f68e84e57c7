// `@pi-controller/client/core`: a client for programs that must start quickly. It loads neither zod nor any contract.
import { type ClientOptions, connectionTo } from "./connection.ts";
import type { EventStreamOptions } from "./event-stream.ts";
import { loginClient } from "./login-client.ts";

export { errorOfAnswer } from "./problem.ts";

/** A subset of `Client`. */
export type CoreClient = ReturnType<typeof createCoreClient>;

/**
 * Like `createClient`, without the methods for particular features. It validates a response only if the call names a contract's
 * definition, and not an entry of `@pi-controller/client/routes`.
 */
export function createCoreClient(options: ClientOptions) {
  const { follow, followEvents, http, procedures } = connectionTo(options);
  const { call, callWithRevision, download, stream, upload } = procedures;
  return {
    call,
    callWithRevision,
    download,
    stream,
    upload,
    follow,
    withCodePrompt: <Result>(attempt: () => Promise<Result>) => http.withCodePrompt(attempt),
    session: loginClient(http),
    events: { stream: (streamOptions: EventStreamOptions) => followEvents(streamOptions) },
  };
}
