import { type BackupPart, describeChanges } from "@pi-controller/feature/backup";
import { findSecret, heldAsJson, type PartSecrets, PLACEHOLDER } from "@pi-controller/feature/escrow";
import type { SecretEntry } from "@pi-controller/feature/secret-settings";
import { sha256Schema } from "@pi-controller/schema";
import type * as z from "zod";
import { type MqttSettings, mqttConnectionSchema, setMqtt } from "./contract/index.ts";
import { type ConnectionRecord, digestOfSecret, type Secret, secretSchema } from "./messages.ts";

const NAME = "connection";
const NO_PASSWORD = ", without the broker's password, which this backup does not contain. Enter it again";

/** Without a digest, the backup has no password. */
const savedSchema = mqttConnectionSchema.extend({ secretDigest: sha256Schema.optional() });
type SavedConnection = z.infer<typeof savedSchema>;

export type StoredConnection = SecretEntry<Pick<ConnectionRecord, "secretDigest" | "settings">, Secret>;

/** @param current the connection that this node has accepted. @param observe reports its changes */
export function mqttBackupPart(
  current: () => Promise<StoredConnection | undefined>,
  observe: PartSecrets<unknown>["observe"],
): BackupPart<SavedConnection> {
  return {
    name: "mqtt",
    description: "The connection to the MQTT broker",
    schema: savedSchema,
    summarize: ({ url }) => url,
    secrets: {
      observe,
      held: async () => heldAsJson([await current()].filter((entry) => entry !== undefined)),
      neededBy: ({ secretDigest }) => (secretDigest === undefined ? [] : [secretDigest]),
      namesIn: ({ secretDigest }) => (secretDigest === undefined ? [] : ["the MQTT broker's password"]),
    },

    async save() {
      const { secretDigest = null, settings = null } = (await current())?.record ?? {};
      if (settings === null) return undefined;
      return {
        ...settings,
        hasPassword: secretDigest !== null,
        ...(secretDigest !== null && { secretDigest }),
      };
    },

    async compare({ hasPassword, secretDigest, ...settings }, { calls, context, secrets }) {
      const secret = findSecret(secrets, secretDigest, { schema: secretSchema, digestOf: digestOfSecret });
      const brokerPassword = secret === null ? PLACEHOLDER : secret?.password;
      const changes = changesOf(await current(), settings, brokerPassword);
      if (changes === undefined) return { names: [NAME], differences: [] };
      const { caCertificate = null, userName = null } = settings;
      const caveat = hasPassword && brokerPassword === undefined ? NO_PASSWORD : undefined;
      // The broker may be off, or be an app that has yet to be restored.
      const input = { ...settings, brokerPassword, caCertificate, userName, skipTest: true };
      const apply = () => calls.call(setMqtt, input, context);
      return {
        names: [NAME],
        differences: [{ name: NAME, change: changes + (caveat ?? ""), caveat, apply }],
      };
    },
  };
}

function changesOf(
  current: StoredConnection | undefined,
  saved: MqttSettings,
  password: string | undefined,
): string | undefined {
  if (!current?.record.settings) return `Connect to ${saved.url}`;
  const changes = [
    describeChanges(comparable(current.record.settings), comparable(saved)),
    password !== undefined && password !== current.secret?.password && "different password",
  ];
  return changes.filter(Boolean).join("; ") || undefined;
}

/** A certificate is too long to show, so the end of its signature stands for it. */
function comparable({ caCertificate, userName, ...settings }: MqttSettings): object {
  const base64 = caCertificate?.replaceAll(/-----[^-]+-----|\s/g, "");
  return { ...settings, userName, caCertificate: base64 && `…${base64.slice(-16)}` };
}
