// The entry point of the code that is loaded when this peer first takes part in a relayed request.
import { Forwarder } from "./forwarder.ts";
import type { RelayComponents } from "./ports.ts";
import { Receiver } from "./receiver.ts";
import { Router } from "./router.ts";

export interface RelayRoles {
  readonly router: Router;
  readonly forwarder: Forwarder;
  readonly receiver: Receiver;
}

export function createRoles(components: RelayComponents): RelayRoles {
  return {
    router: new Router(components),
    forwarder: new Forwarder(components),
    receiver: new Receiver(components),
  };
}
