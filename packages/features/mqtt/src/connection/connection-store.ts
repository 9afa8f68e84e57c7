import { ResourceStore, secretDigestOf } from "@pi-controller/feature/resources";
import { secretsFormat } from "@pi-controller/feature/secrets";
import { type MqttSettings, type MqttSpec, mqttConnection, mqttSettingsSchema } from "../contract/index.ts";
import { formerConnection } from "../migrations/index.ts";
import type { MqttComponents } from "../ports.ts";
import { hasRole, rightsOnAllDevices } from "./role-requester.ts";
import { isSameLogin } from "./same-login.ts";

/** The settings and password for connecting to the broker. */
export interface BrokerAccess {
  readonly settings: MqttSettings;
  readonly password: string | undefined;
}

export interface AcceptedConnection extends BrokerAccess {
  readonly revision: string;
  /** It has a password, which has not reached this node yet. */
  readonly lacksPassword: boolean;
}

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
    backup: { description: "The connection to the MQTT broker" },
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
