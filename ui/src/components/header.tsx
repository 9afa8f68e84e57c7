import { useMay } from "../context.ts";
import type { Page } from "../features/define-feature.ts";
import { Parts } from "../features/parts.tsx";
import { formatDuration } from "../format/time.ts";
import { usePeerDisplayName, useSession } from "../session/session-context.ts";
import { Navigation } from "./navigation.tsx";
import { UserMenu } from "./user-menu.tsx";

/** The navigation, the connection status, the emergency stop and the user menu. It stays in view. */
export function Header({ current }: { readonly current: Page | undefined }) {
  return (
    <header class="top">
      <a class="brand" href="./" aria-label="Pi-Controller, start page">
        <img src="icon.svg" alt="" width="24" height="24" />
        <span>Pi-Controller</span>
      </a>
      <Navigation current={current} />
      <PeerPill />
      <Parts select={(feature) => feature.headerActions} properties={{}} />
      <UserMenu />
    </header>
  );
}

function PeerPill() {
  const { connection, now } = useSession();
  const { phase, lastAnswerAt } = connection.value;
  const name = usePeerDisplayName();
  const href = useMay()("get", "mesh") ? "mesh" : "./";
  const words = {
    connecting: "connecting",
    connected: "connected",
    lost:
      lastAnswerAt === null
        ? "not responding"
        : `no response for ${formatDuration(now.value - lastAnswerAt)}`,
  };
  return (
    <a class={`peer peer-${phase}`} href={href} title="The node that serves this page">
      <span class="dot" aria-hidden="true" />
      <span class="peer-name">{name}</span> <span class="peer-phase">{words[phase]}</span>
    </a>
  );
}
