import { useRef } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { Icon } from "../components/icon.tsx";
import { Banner, ClockNotice, ReloadAdvice, StorageNotice } from "../components/notices.tsx";
import { lazyPage } from "../components/pages.tsx";
import { Parts } from "../features/parts.tsx";
import { formatDuration } from "../format/time.ts";
import { isOutdated } from "../offline/state.ts";
import { pageWithoutPrefix } from "../route/location.ts";
import { useOtherPeers, usePeerDisplayName, useSession } from "../session/session-context.ts";

const DuplicateBanner = lazyPage(async () => (await import("./duplicate-banner.tsx")).DuplicateBanner, null);
const MembershipBanner = lazyPage(
  async () => (await import("./membership-banner.tsx")).MembershipBanner,
  null,
);
const SessionEndBanner = lazyPage(
  async () => (await import("../identity/session-end-banner.tsx")).SessionEndBanner,
  null,
);

/** Warnings shown on every page, such as a lost connection or a network partition. */
export function Banners() {
  return (
    <div class="banners">
      <Parts select={(feature) => feature.banners} properties={{}} />
      <DuplicateBanner />
      <LostBanner />
      <SessionEndBanner />
      <ClockNotice />
      <MembershipBanner />
      <StorageNotice />
      <LoadErrorBanner />
      <VersionBanner />
    </div>
  );
}

/** After this many consecutive failures, the banner suggests that the certificate may have changed. */
const CERTIFICATE_SUSPECTED = 3;

function LostBanner() {
  const session = useSession();
  const { phase, lastAnswerAt, retryAt, reason, failures } = session.connection.value;
  const name = usePeerDisplayName();
  if (phase !== "lost") return null;
  const now = session.now.value;
  const lastResponse =
    lastAnswerAt === null ? "" : `, last response ${formatDuration(now - lastAnswerAt)} ago`;
  const shown = lastAnswerAt === null ? "" : "; showing the last known state";
  // Rounded up, so that it never says "in 0 s".
  const retry = retryAt === null ? "trying now" : `retrying in ${formatDuration(retryAt - now + 999)}`;
  return (
    <Banner kind="bad" label="Connection">
      <div>
        <p>
          <strong>
            {name} is not responding{lastResponse}
          </strong>
          {shown}; {retry}.
        </p>
        {reason !== null && <p class="muted">{reason}.</p>}
        {failures >= CERTIFICATE_SUSPECTED && <ReloadAdvice />}
        <OtherPeers />
      </div>
      <Button text="Retry now" onClick={() => session.refreshNow()} />
    </Banner>
  );
}

/** Every peer serves the same UI, so the user can continue on any other one. */
function OtherPeers() {
  const others = useOtherPeers(pageWithoutPrefix.value);
  if (others.length === 0) return null;
  return (
    <p class="others">
      <span>Open this page on another node, and log in there:</span>
      {others.map(({ id, name, url }) => (
        <a key={id} class="button" href={url}>
          {name} <Icon name="external" />
        </a>
      ))}
    </p>
  );
}

function LoadErrorBanner() {
  const { loadError } = useSession();
  if (loadError.value === null) return null;
  return (
    <Banner kind="warning" label="Problem" role="status">
      <p>
        <strong>This node could not load some data:</strong> {loadError.value}
      </p>
    </Banner>
  );
}

/** Shown if the peer has been upgraded since this page was loaded. */
function VersionBanner() {
  const version = useSession().mesh.value?.value.version;
  const first = useRef(version);
  first.current ??= version;
  if (version === first.current && !isOutdated.value) return null;
  return (
    <Banner kind="info" label="Update" role="status">
      <p>
        {version === first.current
          ? "This page is out of date. Reload it when you have finished what you are doing."
          : `This node was updated to version ${version}. The page is still from version ${first.current}.`}
      </p>
      <Button text="Reload" onClick={() => window.location.reload()} />
    </Banner>
  );
}

/** Announces connection changes to screen readers. The banner itself cannot, because it changes every second. */
export function Announcer() {
  const { connection } = useSession();
  const name = usePeerDisplayName();
  const { phase, reconnects } = connection.value;
  const text =
    phase === "lost"
      ? `${name} is not responding. This page may be out of date.`
      : reconnects > 0
        ? `${name} is responding again.`
        : "";
  return (
    <p class="visually-hidden" role="status" aria-live="polite">
      {text}
    </p>
  );
}
