import { lookUpPendingNode } from "@pi-controller/access/contract";
import { type PendingNode, parseInput, pendingNodeLookupSchema } from "@pi-controller/schema";
import { Button } from "../components/button.tsx";
import { useClient } from "../context.ts";
import { Field, useDraft } from "../forms/fields.tsx";
import { Form } from "../forms/form.tsx";
import type { MethodProperties } from "./method.ts";

const LOOK_UP_TIMEOUT_MS = 30_000;

interface Properties extends MethodProperties {
  readonly onFound: (node: PendingNode) => void;
}

/** For a node that already runs Pi-Controller. Looks it up by address where mDNS does not reach. */
export function AlreadyInstalled({ onFound, onClose }: Properties) {
  const client = useClient();
  const [{ address }, field] = useDraft({ address: "" });
  const lookUp = async () => {
    const lookup = parseInput(pendingNodeLookupSchema, { address: address.trim() }, "look-up");
    onFound(await client.call(lookUpPendingNode, lookup, { timeoutMs: LOOK_UP_TIMEOUT_MS }));
  };
  return (
    <Form
      action="Look up"
      busyText="Looking up…"
      disabled={address.trim() === ""}
      onSubmit={lookUp}
      secondary={<Button text="Close" onClick={onClose} />}
    >
      <ol class="steps">
        <li>Start a Raspberry Pi that has Pi-Controller, from its card image or its package.</li>
        <li>
          After about a minute, it appears at the top of this dialog. Approve it with the user and password
          that you gave Raspberry Pi Imager, or with its set-up code.
        </li>
      </ol>
      <Field
        label="Not listed?"
        {...field("address")}
        placeholder="192.168.1.20"
        hint="Nodes on other networks are not found automatically. Enter the host name, the IP address, or the URL of its page."
      />
    </Form>
  );
}
