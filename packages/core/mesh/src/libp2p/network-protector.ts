import type { ConnectionProtector, MultiaddrConnection } from "@libp2p/interface";
import { preSharedKey } from "@libp2p/pnet";
import { byteStream } from "@libp2p/utils";
import { type Clock, type Logger, limitedLogger } from "@pi-controller/runtime";
import { MeshError } from "@pi-controller/schema";
import { machineOf } from "./dial-plan.ts";

/** The deadline for a dialler to show that it has the key, which takes one round trip. */
const KEY_TIMEOUT_MS = 5_000;
/** The first message of every libp2p dialler. */
const FIRST_MESSAGE = Buffer.from("\x13/multistream/1.0.0\n");
const LOG_PERIOD_MS = 60_000;

/** A network key in the format of libp2p's `swarm.key` files. */
export function swarmKey(networkKey: Uint8Array): Uint8Array {
  return Buffer.from(`/key/swarm/psk/1.0.0/\n/base16/\n${Buffer.from(networkKey).toString("hex")}`);
}

/**
 * The network cipher: libp2p's private network (pnet). It keeps strangers away from the handshake, and authenticates nobody.
 *
 * pnet does not notice a wrong key. It passes garbage on, which libp2p may take for the start of a long message and wait for.
 * So the listener checks the first message, and closes a stranger's connection at once.
 */
export function networkProtector(components: {
  readonly networkKey: Uint8Array;
  readonly clock: Clock;
  readonly logger: Logger;
}): ConnectionProtector {
  const pnet = preSharedKey({ psk: swarmKey(components.networkKey) })();
  const limited = limitedLogger(components, LOG_PERIOD_MS);
  return {
    /** @throws MeshError PERMISSION_DENIED for a dialler with another key; libp2p's error on a timeout */
    async protect(stream, options = {}) {
      if (stream.direction === "outbound") return pnet.protect(stream, options);
      const timeout = AbortSignal.timeout(KEY_TIMEOUT_MS);
      const signal = options.signal === undefined ? timeout : AbortSignal.any([options.signal, timeout]);
      const enciphered = await pnet.protect(stream, { signal });
      const bytes = byteStream(enciphered);
      const first = await bytes.read({ bytes: FIRST_MESSAGE.byteLength, signal });
      if (!FIRST_MESSAGE.equals(first.subarray())) {
        // libp2p's upgrader is the only caller, and passes the transport's connection.
        const host = machineOf((stream as MultiaddrConnection).remoteAddr.toString());
        limited.info({ host }, "Rejected a connection without a valid mesh key, or with another protocol");
        throw new MeshError("PERMISSION_DENIED", "The dialler does not have a valid mesh key");
      }
      bytes.unwrap().unshift(first);
      return enciphered;
    },
  };
}
