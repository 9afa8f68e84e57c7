import { usePrincipal } from "../context.ts";
import type { Page } from "../features/define-feature.ts";
import { Parts, useFeaturePages } from "../features/parts.tsx";
import { formatDuration } from "../format/time.ts";
import { mayOpen, pageLink } from "../route/route.ts";
import { usePeerDisplayName, useSession } from "../session/session-context.ts";
import { UserMenu } from "./user-menu.tsx";

/** The navigation bar, the connection status and the user menu. */
export function Header({ current }: { readonly current: Page | undefined }) {
  const { rules } = usePrincipal();
  const pages = useFeaturePages().filter((page) => mayOpen(rules, page));
  return (
    <header class="top">
      <a class="brand" href="./" aria-label="Pi-Controller, all nodes">
        <img src="icon.svg" alt="" width="24" height="24" />
        <span>Pi-Controller</span>
      </a>
      <nav aria-label="Pages">
        {pages.map((page) => (
          <a key={page.title} href={pageLink(page)} aria-current={page === current ? "page" : undefined}>
            {page.title}
          </a>
        ))}
      </nav>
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
  const words = {
    connecting: "connecting",
    connected: "connected",
    lost: lastAnswerAt === null ? "offline" : `no response for ${formatDuration(now.value - lastAnswerAt)}`,
  };
  return (
    <a class={`peer peer-${phase}`} href="mesh" title="The node that serves this page">
      <span class="dot" aria-hidden="true" />
      <span class="peer-name">{name}</span> <span class="peer-phase">{words[phase]}</span>
    </a>
  );
}
