import { signRecord } from "@pi-controller/feature/signing";
import { rulesCollection, versionOf } from "../published.ts";
import { HOUSE, SHED, type TestHome } from "../testing/test-home.ts";
import { type Withdrawal, withdrawalDigest, withdrawalKey, withdrawalsCollection } from "./withdrawals.ts";

/** Withdraws each rule of the shed as release 0.3.0 did. */
export async function postWithdrawal(home: TestHome, action: Withdrawal["action"]): Promise<void> {
  const { documents } = home.node(HOUSE);
  for (const copy of documents.node(SHED).collection(rulesCollection).all()) {
    const withdrawal = { action, name: copy.spec.name, node: SHED, version: versionOf(copy) };
    const signature = await signRecord(home.as("ada"), withdrawalDigest(withdrawal));
    await documents.mesh
      .collection(withdrawalsCollection)
      .put(withdrawalKey(withdrawal), { ...withdrawal, signature });
  }
}
