import { storageAdvice } from "@pi-controller/schema";
import type { ComponentChildren } from "preact";
import { useIdentity } from "../context.ts";
import { formatClockError } from "../format/time.ts";
import { Button } from "./button.tsx";
import { Icon } from "./icon.tsx";

/** Says that the node's clock is wrong, while it is, and what to do. */
export function ClockNotice() {
  const status = useIdentity().status.value;
  if (status === null || status.clock === null) return null;
  const { behindByMs } = status.clock;
  return (
    <Banner kind="warning" label="Clock" role="status">
      <p>
        <strong>
          The clock of {status.nodeName} is {formatClockError(behindByMs)}.
        </strong>{" "}
        A Raspberry Pi without a clock battery needs a time server. Run{" "}
        <code>sudo timedatectl set-ntp true</code> on the node, or set its clock by hand. Until then it uses
        the time of the other nodes, and everyone can still log in.
      </p>
    </Banner>
  );
}

/** Says that the node cannot store anything, while it cannot, and what to do. */
export function StorageNotice() {
  const status = useIdentity().status.value;
  const problem = status?.storage ?? null;
  if (status === null || problem === null) return null;
  const { is, remedy } = storageAdvice[problem];
  return (
    <Banner kind="warning" label="Disk" role="status">
      <p>
        <strong>
          The disk of {status.nodeName} {is}.
        </strong>{" "}
        Pins in use keep working, and the emergency stop works. Changes that need to be saved are refused for
        now. {remedy}.
      </p>
    </Banner>
  );
}

/**
 * What to do when a node is out of reach because its certificate has changed: no script may see that, but the
 * browser asks about it when the page is loaded again. Nothing where the page came without TLS.
 */
export function ReloadAdvice() {
  if (window.location.protocol !== "https:") return null;
  return (
    <p>
      If the node is running, it may have a new certificate that this browser does not trust yet.{" "}
      <Button text="Reload the page" look="inline" onClick={() => window.location.reload()} />
    </p>
  );
}

const bannerIcons = { info: "info", warning: "suspect", bad: "dead", stop: "stop" } as const;

interface BannerProperties {
  readonly kind: keyof typeof bannerIcons;
  readonly label: string;
  /** Left out where the text ticks, or an announcer says the same. */
  readonly role?: "status" | "alert";
  readonly children: ComponentChildren;
}

/** What stands above every page for as long as it holds. */
export function Banner({ kind, label, role, children }: BannerProperties) {
  return (
    <section class={`banner banner-${kind}`} role={role} aria-label={label}>
      <Icon name={bannerIcons[kind]} />
      {children}
    </section>
  );
}
