import { listRoles } from "@pi-controller/access/contract";
import {
  brokerUrlOf,
  DEFAULT_DISCOVERY_PREFIX,
  type MqttConnection,
  setMqtt,
} from "@pi-controller/mqtt/contract";
import { builtInRoleNames, parseInput } from "@pi-controller/schema";
import { useClient } from "../context.ts";
import {
  asChoices,
  Checkbox,
  Field,
  MultilineField,
  PasswordField,
  SelectField,
  useDraft,
} from "../forms/fields.tsx";
import { filledIn } from "../forms/filled-in.ts";
import { type DialogCallbacks, FormDialog } from "../forms/form.tsx";
import { useRevisedSave } from "../forms/revision.tsx";
import { useLoaded } from "../session/session-context.ts";

interface Properties extends DialogCallbacks {
  readonly connection: MqttConnection | null;
  readonly revision: string | null;
}

/** Sets up or changes the connection, which the node tests first. */
export function ConnectionDialog({ connection, revision, ...callbacks }: Properties) {
  const client = useClient();
  const revised = useRevisedSave(revision);
  const roles = useLoaded(async (peer, call) =>
    (await peer.call(listRoles, {}, call)).items.map(({ name }) => name),
  );
  const [draft, field] = useDraft({
    url: connection?.url ?? "",
    userName: connection?.userName ?? "",
    brokerPassword: "",
    caCertificate: connection?.caCertificate ?? "",
    role: connection?.role ?? "automation",
    discoveryPrefix: connection?.discoveryPrefix ?? DEFAULT_DISCOVERY_PREFIX,
    baseTopic: connection?.baseTopic ?? "",
    skipTest: false,
  });
  const { baseTopic, brokerPassword, caCertificate, discoveryPrefix, role, skipTest, url, userName } = draft;
  const isTls = /^\s*mqtts:/i.test(brokerUrlOf(url));
  const keepsPassword =
    connection?.hasPassword === true &&
    brokerUrlOf(url) === connection.url &&
    userName === connection.userName &&
    caCertificate === (connection.caCertificate ?? "");
  const save = () => {
    const change = {
      ...{ url, role, discoveryPrefix, skipTest },
      ...filledIn({ baseTopic }),
      ...(brokerPassword === "" ? {} : { brokerPassword }),
      userName: userName === "" ? null : userName,
      caCertificate: isTls && caCertificate.trim() !== "" ? caCertificate : null,
    };
    return revised((options) =>
      client.call(setMqtt, parseInput(setMqtt.input, change, "connection"), options),
    );
  };
  return (
    <FormDialog
      {...callbacks}
      title={connection === null ? "Connect to a broker" : "Edit the connection"}
      manual="guides/home-assistant#connect"
      action={skipTest ? "Save" : "Test and save"}
      busyText={skipTest ? "Saving…" : "Testing…"}
      disabled={url.trim() === ""}
      onSubmit={save}
    >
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
    </FormDialog>
  );
}
