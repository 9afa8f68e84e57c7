import { ageText, type Column } from "@pi-controller/cli-kit";
import type { SignatureView } from "../contract/index.ts";
import { nodeOf, statusOf } from "../contract/texts.ts";

export const signatureColumns: readonly Column<SignatureView>[] = [
  { title: "Id", of: ({ id }) => id },
  { title: "Status", of: statusOf },
  { title: "Signed by", of: ({ signedBy }) => signedBy },
  { title: "Node", of: nodeOf },
  { title: "Age", of: ({ signedAt }) => signedAt && ageText(signedAt) },
  { title: "Record", of: ({ description }) => description },
  { title: "In effect", of: ({ inEffect }) => (inEffect ? "yes" : "no"), isWide: true },
  { title: "Reason", of: ({ problem }) => problem?.reason, isWide: true },
];
