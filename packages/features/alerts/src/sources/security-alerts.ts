import { DAY_MS, HOUR_MS } from "@pi-controller/schema";
import { type Describe, type Description } from "./event-description.ts";

/** Every channel reports this event, whatever its topics, because the owner may be the one who is now locked out. */
export const KIT_USED = "backup.kit.used";

const ADVICE = "If you did not expect this, review the logins and the audit log on the Security page.";

function security(title: string, text: string, more: Partial<Description> = {}): Description {
  return { topic: "security", severity: "warning", page: "security", title, text, ...more };
}

/** The alerts about who has access to the mesh, by event type. */
export const SECURITY_ALERTS: Readonly<Record<string, Describe>> = {
  "security.credentials.changed": ({ field, node }) =>
    security(
      `${field("by")} ${field("change")}${field("target") && `: ${field("target")}`}`,
      `The request reached ${node}${field("address") && ` from ${field("address")}`}. ${ADVICE}`,
    ),
  "security.user.changed": ({ field }) => security(`User ${field("userName")}: ${field("change")}`, ADVICE),
  "security.node.admitted": ({ field }) =>
    security(
      `${field("name")} has joined the mesh`,
      `It was admitted ${field("joinToken") === "" ? `by ${field("by")}` : "with a join token"}. If you do not know it, revoke it.`,
      { page: undefined },
    ),
  "security.node.revoked": ({ field }) =>
    security(`${field("by")} revoked the node ${field("name")}`, ADVICE),
  "security.node.left": ({ field }) => security(`${field("name")} has left the mesh`, ADVICE),
  "security.join-token.overused": ({ field }) =>
    security(
      "A join token admitted too many nodes",
      "Review the list of nodes, and revoke those that you do not know.",
      {
        subject: [field("joinToken"), field("used")],
      },
    ),
  "security.login.locked": ({ field, node, period }) =>
    security(
      `Repeated wrong passwords for ${field("userName")}`,
      `They reached ${node} from ${field("address")}. This is reported once a day.`,
      {
        // Strangers can cause this at will.
        subject: [field("userName"), period(DAY_MS)],
      },
    ),
  "security.second-factor.locked": ({ field, period }) =>
    security(
      `Repeated wrong codes for ${field("userName")}`,
      `They came from ${field("address")}, with the right password. If that was somebody else, change the password now.`,
      { severity: "critical", subject: [field("userName"), period(HOUR_MS)] },
    ),
  "security.second-factor.required": ({ field }) =>
    security(`A second factor is now required of ${field("requiredOf")}`, ADVICE),
  "security.root.replacing": ({ field }) =>
    security(`${field("by")} began to replace the root certificate`, ADVICE),
  "security.root.kept": ({ field }) =>
    security(`${field("by")} cancelled the replacement of the root certificate`, ADVICE),
  "security.root.replaced": ({ field }) =>
    security(`${field("by")} finished replacing the root certificate`, ADVICE),
  "security.credential.expiring": ({ field }) =>
    security(`The credential ${field("name")} of ${field("userName")} expires soon`, field("message"), {
      subject: [field("credential"), field("message")],
    }),
  [KIT_USED]: ({ field }) =>
    security("An admin's password was reset with the emergency kit", field("message"), {
      severity: "critical",
    }),
  "backup.kit.confirmed": ({ field }) =>
    security("A new emergency kit is in effect", field("message"), { page: "backups" }),
  "security.certificate.needed": ({ field, node, period }) =>
    security(`${node} needs a new certificate`, field("message"), {
      page: "security/certificates",
      subject: [node, field("message"), period(DAY_MS)],
    }),
};
