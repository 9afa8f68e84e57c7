import { deleteMqtt, getMqtt, type MqttConnection } from "@pi-controller/mqtt/contract";
import { useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { LoadedContent } from "../components/loaded-content.tsx";
import { PageHelp } from "../components/page-help.tsx";
import { Facts, Section } from "../components/panel.tsx";
import { useClient, useMay } from "../context.ts";
import { type DialogCallbacks, FormDialog } from "../forms/form.tsx";
import { useChanges, useLoaded } from "../session/session-context.ts";
import { ConnectionDialog } from "./connection-dialog.tsx";
import { NodeStatuses } from "./node-statuses.tsx";

const LEAD =
  "Home Assistant finds your devices and nodes automatically, through the MQTT broker that it uses.";

/** Shows the connection to the MQTT broker with its status on each node, and changes it. */
export function MqttPage() {
  const may = useMay();
  const changes = useChanges(() => false, 2);
  const loaded = useLoaded((client, call) => client.callWithRevision(getMqtt, {}, call), [changes]);
  const [dialog, setDialog] = useState<"edit" | "remove" | null>(null);
  const callbacks = { onDone: loaded.reload, onClose: () => setDialog(null) };
  const connection = loaded.value?.value.connection ?? null;
  return (
    <>
      <div class="title">
        <h1>MQTT and Home Assistant</h1>
        <PageHelp />
        <div class="title-actions">
          {loaded.value !== null && may("update", "mqtt") && (
            <Button
              text={connection === null ? "Connect to a broker…" : "Edit connection…"}
              look="primary"
              onClick={() => setDialog("edit")}
            />
          )}
          {connection !== null && may("delete", "mqtt") && (
            <Button text="Remove connection…" look="danger" onClick={() => setDialog("remove")} />
          )}
        </div>
      </div>
      <LoadedContent loaded={loaded}>
        {({ value: { nodes } }) => (
          <>
            <Section title="MQTT broker" lead={LEAD}>
              {connection === null ? (
                <div class="empty">
                  <p>
                    No broker yet. In Home Assistant, install the Mosquitto broker and add the MQTT
                    integration first.
                  </p>
                </div>
              ) : (
                <ConnectionFacts connection={connection} />
              )}
            </Section>
            {nodes.length > 0 && <NodeStatuses nodes={nodes} />}
          </>
        )}
      </LoadedContent>
      {dialog === "edit" && (
        <ConnectionDialog connection={connection} revision={loaded.value?.revision ?? null} {...callbacks} />
      )}
      {dialog === "remove" && <RemoveDialog {...callbacks} />}
    </>
  );
}

function ConnectionFacts({ connection }: { readonly connection: MqttConnection }) {
  const { baseTopic, caCertificate, discoveryPrefix, hasPassword, role, url, userName } = connection;
  const tls = caCertificate === undefined ? "TLS" : "TLS, with your own certificate authority";
  return (
    <Facts
      facts={[
        ["Broker", <code>{url}</code>],
        ["Encryption", /^mqtts:/i.test(url) ? tls : "None"],
        [
          "User",
          userName === undefined ? "None" : `${userName}, ${hasPassword ? "with" : "without"} a password`,
        ],
        ["Role", role],
        ["Discovery prefix", <code>{discoveryPrefix}</code>],
        ["Base topic", <code>{baseTopic}</code>],
      ]}
    />
  );
}

function RemoveDialog(callbacks: DialogCallbacks) {
  const client = useClient();
  return (
    <FormDialog
      {...callbacks}
      title="Remove the connection?"
      action="Remove"
      busyText="Removing…"
      danger
      onSubmit={() => client.call(deleteMqtt, {})}
    >
      <p>
        All devices and nodes disappear from Home Assistant, provided that the broker is reachable now.
        Automations there that use them stop working. Nothing changes here.
      </p>
    </FormDialog>
  );
}
