import type { StopList } from "@pi-controller/pins/contract";
import { MeshError } from "@pi-controller/schema";
import { useEffect, useState } from "preact/hooks";
import { Problem } from "../components/loaded-content.tsx";
import { lazyPage, StartPage } from "../components/pages.tsx";
import { ownUrl } from "../route/location.ts";
import { clientWith, readStopLink, stopOutputs } from "./stop-elsewhere.ts";

const StoppedPage = lazyPage(async () => (await import("./stopped-page.tsx")).StoppedPage);

type Outcome = { readonly stopped: StopList } | { readonly problem: string };

/**
 * Stops outputs immediately, without a login. For a user whose own peer is down, and whose browser did not yet trust
 * this one.
 *
 * @param fragment the URL's fragment when the page was opened
 */
export function StopPage({ fragment }: { readonly fragment: string }) {
  const [outcome, setOutcome] = useState<Outcome | null>(null);
  useEffect(() => {
    void stopAs(fragment).then(setOutcome);
    StoppedPage.preload();
  }, []);
  if (outcome === null) return <StartPage title="Stopping all outputs…">{null}</StartPage>;
  if ("problem" in outcome) {
    return (
      <StartPage title="The stop failed">
        <Problem text={outcome.problem} />
        <p>
          <a class="button" href="./">
            Log in and stop from there
          </a>
        </p>
      </StartPage>
    );
  }
  return <StoppedPage stopped={outcome.stopped} />;
}

async function stopAs(fragment: string): Promise<Outcome> {
  const link = readStopLink(fragment);
  if (link === undefined)
    return { problem: "This page only works when opened from the page of another node." };
  try {
    return { stopped: await stopOutputs(clientWith(ownUrl, link.pass), { node: link.node, reason: "" }) };
  } catch (error) {
    return { problem: error instanceof MeshError ? error.message : String(error) };
  }
}
