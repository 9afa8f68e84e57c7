import { listRoles } from "@pi-controller/access/contract";
import * as contract from "@pi-controller/mqtt/contract";
import { brokerUrlOf, DEFAULT_DISCOVERY_PREFIX, type MqttConnection } from "@pi-controller/mqtt/contract";
import { builtInRoleNames } from "@pi-controller/schema";
import { TitledPage } from "../components/pages.tsx";
import { Facts } from "../components/panel.tsx";
import { asChoices, Checkbox, Field, MultilineField, PasswordField, SelectField } from "../forms/fields.tsx";
import { filledIn } from "../forms/filled-in.ts";
import { resourceOf } from "../resources/resource.ts";
import { SettingSection } from "../resources/sections.tsx";
import { useLoaded } from "../session/session-context.ts";
import { NodeStatuses } from "./node-statuses.tsx";

const broker = resourceOf({
  noun: "connection",
  contract,
  get: contract.getMqtt,
  within: "connection",
  save: contract.setMqtt,
  remove: contract.deleteMqtt,
  words: { add: "Connect to a broker…", edit: "Edit connection…", remove: "Remove connection…" },
  draftOf: (connection?: MqttConnection) => ({
    url: connection?.url ?? "",
    userName: connection?.userName ?? "",
    brokerPassword: "",
    caCertificate: connection?.caCertificate ?? "",
    role: connection?.role ?? "automation",
    discoveryPrefix: connection?.discoveryPrefix ?? DEFAULT_DISCOVERY_PREFIX,
    baseTopic: connection?.baseTopic ?? "",
    skipTest: false,
  }),
  useForm({ draft, field, row: connection }) {
    const roles = useLoaded(async (peer, call) =>
      (await peer.call(listRoles, {}, call)).items.map(({ name }) => name),
    );
    const { baseTopic, brokerPassword, caCertificate, discoveryPrefix, role, skipTest, url, userName } =
      draft;
    const isTls = /^\s*mqtts:/i.test(brokerUrlOf(url));
    const keepsPassword =
      connection?.hasPassword === true &&
      brokerUrlOf(url) === connection.url &&
      userName === connection.userName &&
      caCertificate === (connection.caCertificate ?? "");
    return {
      manual: "guides/home-assistant#connect",
      action: skipTest ? "Save" : "Test and save",
      busyText: skipTest ? "Saving…" : "Testing…",
      disabled: url.trim() === "",
      input: {
        ...{ url, role, discoveryPrefix, skipTest },
        ...filledIn({ baseTopic, brokerPassword }),
        userName: userName === "" ? null : userName,
        caCertificate: isTls && caCertificate.trim() !== "" ? caCertificate : null,
      },
      fields: (
        <>
          <Field
            label="Broker"
            {...field("url")}
            autoFocus
            placeholder="mqtt://homeassistant.local"
            hint="Start with mqtts:// for TLS. Without it, the password is sent unencrypted."
          />
          {isTls && (
            <MultilineField
              label="CA certificate (optional)"
              {...field("caCertificate")}
              placeholder="-----BEGIN CERTIFICATE-----"
              hint="Needed if the broker’s certificate is self-signed, or from your own authority."
            />
          )}
          <Field label="User name" {...field("userName")} />
          <PasswordField
            label="Broker password"
            {...field("brokerPassword")}
            kind="new-password"
            hint={keepsPassword ? "Leave it empty to keep the current one." : undefined}
          />
          <SelectField
            label="Role"
            {...field("role")}
            choices={asChoices([...new Set([...(roles.value ?? builtInRoleNames), role])])}
            hint="Home Assistant sees and operates only what this role may. Choose monitor for read-only."
          />
          <Field label="Discovery prefix" {...field("discoveryPrefix")} />
          <Field
            label="Base topic (optional)"
            {...field("baseTopic")}
            hint="By default, pi-controller/ and the mesh’s name. Changing it creates new entities."
          />
          <Checkbox {...field("skipTest")}>Save without testing</Checkbox>
        </>
      ),
    };
  },
  useRemoval: () => ({
    fields: (
      <p>
        All devices and nodes disappear from Home Assistant, provided that the broker is reachable now.
        Automations there that use them stop working. Nothing changes here.
      </p>
    ),
  }),
});

/** The connection to the MQTT broker, with its status on each node. */
export function MqttPage() {
  const section = (
    <SettingSection
      resource={broker}
      title="MQTT broker"
      lead="Home Assistant finds your devices and nodes automatically, through the MQTT broker that it uses."
      empty="No broker yet. In Home Assistant, install the Mosquitto broker and add the MQTT integration first."
      after={({ nodes }: contract.MqttOverview) => nodes.length > 0 && <NodeStatuses nodes={nodes} />}
    >
      {(connection) => <ConnectionFacts connection={connection} />}
    </SettingSection>
  );
  return <TitledPage title="MQTT and Home Assistant" content={section} />;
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
