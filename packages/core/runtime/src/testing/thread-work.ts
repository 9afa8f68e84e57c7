import { createHook } from "node:async_hooks";

/** Node reads or writes a whole file as one job, which it does not list among the active resources. */
const jobs = new Set<number>();
const hook = createHook({
  trackPromises: false,
  init(id, type, _trigger, resource) {
    if (type === "FSREQCALLBACK" && resource.constructor.name.endsWith("Job")) jobs.add(id);
  },
  before: (id) => jobs.delete(id),
});

/** Calls of WebCrypto, through which the X.509 and OpenPGP libraries sign and verify. */
let cryptoCalls = 0;
let isWatching = false;

/** An async hook cannot tell these jobs from synchronous ones, which never call back. */
function countCryptoCalls(): void {
  for (const name of ["digest", "sign", "verify"] as const) {
    const call = crypto.subtle[name].bind(crypto.subtle) as (...args: unknown[]) => Promise<unknown>;
    const counted = (...args: unknown[]): Promise<unknown> => {
      cryptoCalls++;
      return call(...args).finally(() => cryptoCalls--);
    };
    Object.assign(crypto.subtle, { [name]: counted });
  }
}

/** @returns a function that tells whether a file operation or WebCrypto is under way, so that a virtual clock can wait for it */
export function watchThreadWork(): () => boolean {
  hook.enable();
  if (!isWatching) countCryptoCalls();
  isWatching = true;
  return () =>
    jobs.size + cryptoCalls > 0 ||
    process.getActiveResourcesInfo().some((kind) => /^FSReq|CloseReq$/.test(kind));
}
