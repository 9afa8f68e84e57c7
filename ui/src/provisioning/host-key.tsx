import "./provisioning.css";
import { provisionNode } from "@pi-controller/provisioning/contract";
import { useState } from "preact/hooks";
import { Fingerprint } from "../components/badges.tsx";
import { LoadedContent } from "../components/loaded-content.tsx";
import type { NodeProperties } from "../features/define-feature.ts";
import { Checkbox, Field } from "../forms/fields.tsx";
import { type Loaded, useLoaded } from "../session/session-context.ts";
import { useTimeout } from "../time/page-clock.ts";

/** Avoids connecting to every port number that appears while the user types. */
const DEBOUNCE_MS = 500;

/** The SSH host key of a machine, and whether the user has verified it. */
interface HostKeyCheck {
  readonly portText: string;
  readonly setPortText: (text: string) => void;
  readonly isPort: boolean;
  /** The key of the port that is entered now. */
  readonly loaded: Pick<Loaded<string>, "value" | "error" | "reload">;
  /** Null until the user has verified that key. */
  readonly verified: { readonly port: number; readonly hostKey: string } | null;
  readonly setVerifiedKey: (hostKey: string | null) => void;
}

/** Fetches a machine's host key, and again whenever the user enters another port. */
export function useHostKeyCheck(id: string): HostKeyCheck {
  const [portText, setPortText] = useState("22");
  const [port, setPort] = useState<number | null>(22);
  const isPort = /^\d{1,5}$/.test(portText) && Number(portText) > 0 && Number(portText) < 65_536;
  useTimeout(() => setPort(isPort ? Number(portText) : null), DEBOUNCE_MS, [portText]);
  const found = useLoaded(
    async (peer, call) =>
      port === null ? null : { port, ...(await peer.call(provisionNode, { id, port }, call)) },
    [id, port],
  );
  // The previous port's response stays loaded until the next one arrives.
  const isCurrent = found.error === null && String(found.value?.port) === portText;
  const hostKey = isCurrent ? (found.value?.hostKey ?? null) : null;
  // Stores the key and not a flag, so that a key that arrives later does not count as verified.
  const [verifiedKey, setVerifiedKey] = useState<string | null>(null);
  const verified = port !== null && hostKey !== null && hostKey === verifiedKey ? { port, hostKey } : null;
  return { portText, setPortText, isPort, loaded: { ...found, value: hostKey }, verified, setVerifiedKey };
}

export function HostKeyFields({ node, check }: NodeProperties & { readonly check: HostKeyCheck }) {
  const { portText, setPortText, isPort, loaded, verified, setVerifiedKey } = check;
  return (
    <>
      <LoadedContent loaded={loaded}>
        {(hostKey) => (
          <div class="stack">
            <p>{node.address ?? node.name} identifies itself with this SSH host key:</p>
            <p class="host-key">
              <Fingerprint text={hostKey} />
            </p>
            <p>
              Check that it is the right machine before you send it a password. On its own screen and
              keyboard, run <code>ssh-keygen -lf /etc/ssh/ssh_host_ed25519_key.pub</code> and compare the
              result.
            </p>
            <Checkbox
              value={verified !== null}
              onChange={(checked) => setVerifiedKey(checked ? hostKey : null)}
            >
              The machine shows the same key
            </Checkbox>
          </div>
        )}
      </LoadedContent>
      <Field
        label="SSH port"
        value={portText}
        onInput={setPortText}
        inputMode="numeric"
        problem={isPort ? undefined : "Enter a number from 1 to 65535."}
      />
    </>
  );
}
