import type { ClientOptions } from "@pi-controller/client";
import { signal } from "@preact/signals";
import type { VNode } from "preact";
import { PageSocket } from "./connection/page-socket.ts";
import { ResponseWatch } from "./identity/response-watch.ts";
import { ownUrl } from "./route/location.ts";
import { earlyStart } from "./start/early-start.ts";
import { pageFetch } from "./start/page-key.ts";

export const responses = new ResponseWatch((input, init) => {
  const early = input instanceof URL ? earlyStart?.requests.take(input.href, init) : undefined;
  return early ?? pageFetch(input, init);
});

/** A dialog that any request can open, above everything else. */
export const overlay = signal<VNode | null>(null);

/** For the peer that served this page. */
export const clientOptions: ClientOptions = {
  baseUrl: ownUrl,
  fetch: responses.fetch,
  WebSocket: PageSocket as unknown as typeof WebSocket,
  async onCodeNeeded(password): Promise<void> {
    const { askForCode } = await import("./security/second-factor/recent-code-dialog.tsx");
    await askForCode(overlay, password);
  },
};
