import { ResourceStore, secretDigestOf } from "@pi-controller/feature/resources";
import { secretsFormat } from "@pi-controller/feature/secrets";
import { type MqttSpec, mqttConnection, mqttSettingsSchema } from "../contract/index.ts";
import { formerConnection } from "../migrations/index.ts";
import type { MqttComponents } from "../ports.ts";
import type { AcceptedConnection } from "./broker-access.ts";
import { hasRole, rightsOnAllDevices } from "./role-requester.ts";
import { isSameLogin } from "./same-login.ts";

export type ConnectionStore = ResourceStore<MqttSpec, unknown>;

export function connectionStore(
  components: Omit<MqttComponents, "alarms" | "devices" | "runCommand" | "seeingRule">,
): ConnectionStore {
  const { nodes, state, trust } = components;
  return new ResourceStore<MqttSpec, unknown>(components, mqttConnection, {
    async check(spec) {
      const { checkSettings } = await import("./apply-change.ts");
      checkSettings(spec, (role) => hasRole(trust.view, role));
      return spec;
    },
    rightsOf: (_name, spec) =>
      spec === undefined
        ? [{ verb: "delete", resource: "mqtt" }]
        : [{ verb: "update", resource: "mqtt" }, ...rightsOnAllDevices(components)],
    isCautious: (spec) => spec === undefined,
    describe: ({ role, url }) => `MQTT connection to ${URL.parse(url)?.host} with the role ${role}`,
    secret: {
      context: components,
      file: state.open("password", secretsFormat),
      placementOf: () => ({ recipients: nodes.all() }),
      isSameLogin,
    },
    backup: { description: "The connection to the MQTT broker", labelOf: () => "connection" },
    formerly: formerConnection,
  });
}

export function currentConnection(store: ConnectionStore): AcceptedConnection | undefined {
  const stored = store.find();
  if (stored === undefined) return undefined;
  const password = store.secret?.reveal(stored.spec).brokerPassword ?? undefined;
  return {
    revision: stored.revisionId,
    settings: mqttSettingsSchema.parse(stored.spec),
    password,
    lacksPassword: Boolean(secretDigestOf(stored.spec)) && password === undefined,
  };
}
