import type { MeshContext } from "@pi-controller/feature";
import type { RecoveryKeys } from "@pi-controller/feature/secrets";
import { Subscriptions } from "@pi-controller/runtime";
import type { EmergencyKit } from "../emergency-kit.ts";
import { encrypt } from "../format/age.ts";
import { confirmedKitCollection, kitCollection, pendingKitCollection } from "../kit/records.ts";

/** Tells `Secrets` which kits are in effect, and encrypts for them and the authority. */
export function recoveryKeysOf(
  { documents: { mesh }, trust }: Pick<MeshContext, "documents" | "trust">,
  kit: Pick<EmergencyKit, "sealing">,
): RecoveryKeys {
  const kits = () => kit.sealing().recipients;
  return {
    kits,
    observe(listener) {
      const subscriptions = new Subscriptions();
      subscriptions.add(
        // The admins stand in for a kit.
        trust.observe(() => listener()),
        mesh.collection(kitCollection).observe(listener),
        mesh.collection(confirmedKitCollection).observe(listener),
        mesh.collection(pendingKitCollection).observe(listener),
      );
      return () => subscriptions.end();
    },
    wrap: (key, subject) => wrapKey(key, subject, { authority: trust.view.authority, kits: kits() }),
  };
}

/** The recipients are public keys. */
export async function wrapKey(
  key: Uint8Array,
  subject: string,
  { authority, kits }: { readonly authority: Uint8Array; readonly kits: readonly string[] },
): ReturnType<RecoveryKeys["wrap"]> {
  const { sealToAuthority } = await import("@pi-controller/trust/authority-box");
  return {
    kits: [...kits],
    keyForKits: kits.length === 0 ? null : await encrypt(key, kits),
    keyForAuthority: await sealToAuthority(authority, key, subject),
  };
}
