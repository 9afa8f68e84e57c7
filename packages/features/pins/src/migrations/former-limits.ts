// Up to 0.4.0, quotas and the policy shared the records of emergency stops. The first release kept them unsigned.
import type { Formerly } from "@pi-controller/feature/resources";
import { type FormerEdit, formerSource, withLostEdits } from "@pi-controller/feature/resources/migrations";
import { gpioPolicySchema, gpioQuotaSchema } from "../contract/schemas/safety.ts";
import { type Setting, settingDigest, settingSchema, settingsCollection } from "../settings/setting.ts";
import { policyCollection, quotasCollection, unsignedSetting } from "./first-release-settings.ts";

const quotaSources = [
  ...signed((id) => /^quota\/(.+)$/.exec(id)?.[1]),
  formerSource(
    quotasCollection.name,
    () => gpioQuotaSchema,
    (quota) => ({
      ...editOf(quota.namespace, unsignedSetting(`quota/${quota.namespace}`, quota)),
      key: quota.namespace,
    }),
  ),
];

const policySources = [
  ...signed((id) => (id === "policy" ? "pin-policy" : undefined)),
  formerSource(
    policyCollection.name,
    () => gpioPolicySchema,
    (policy) => ({
      ...editOf("pin-policy", unsignedSetting("policy", policy)),
      key: "mesh",
    }),
  ),
];

export const formerQuotas: Formerly = { sources: quotaSources, backup: (resources) => ({ resources }) };
export const formerPolicy: Formerly = {
  sources: policySources,
  backup: (policy) => ({ resources: [policy] }),
};

/** @param nameOf returns undefined for a record of another kind */
function signed(nameOf: (id: string) => string | undefined) {
  return withLostEdits(
    formerSource(
      settingsCollection.name,
      () => settingSchema,
      (setting) => {
        const name = nameOf(setting.id);
        return name === undefined ? undefined : { ...editOf(name, setting), lineage: setting.lineage };
      },
    ),
  );
}

function editOf(name: string, setting: Setting): FormerEdit {
  const { id: key, signature, value: content, version } = setting;
  return { name, key, content, version, signature, digest: settingDigest(setting) };
}
