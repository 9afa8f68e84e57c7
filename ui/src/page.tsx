import "./without-eval.ts";
import { createCoreClient } from "@pi-controller/client/core";
import { effect } from "@preact/signals";
import { render } from "preact";
import { Boot } from "./boot.tsx";
import { clientOptions, overlay, responses } from "./client-options.ts";
import { preload } from "./components/pages.tsx";
import { ClientContext, IdentityContext } from "./context.ts";
import { mayListDevices } from "./devices/rights.ts";
import { allFeatures } from "./features/all-features.ts";
import { drawFirst } from "./first-frame.ts";
import { browserTabChannel, Identity } from "./identity/identity.ts";
import { completeProviderLogin, hasProviderAnswer, resumeAfterProvider } from "./login/return-path.ts";
import { resumeOffline } from "./offline/loader.ts";
import { keepScreens } from "./offline/screen-loader.ts";
import { followLocation, path, redirect } from "./route/location.ts";
import { matchRoute } from "./route/route.ts";
import { shownPath, startPath, updateStartPath } from "./route/shown-path.ts";
import { watchUrlForCode } from "./setup/code-in-url.ts";
import { isWallTablet, rememberDeviceAccess } from "./start/device-access.ts";
import { earlyStart } from "./start/early-start.ts";
import { lastStartPage } from "./start/start-page.ts";
import { resetScreens } from "./start/stored-screens.ts";
import { browserClock, tabVisibility } from "./time/page-clock.ts";

// Runs first, because a set-up code must not stay in the address bar or the history.
watchUrlForCode();
// An installed page always starts at the base address.
if (path.value === "/" && !hasProviderAnswer() && isWallTablet()) redirect("tablet");

const Overlay = () => overlay.value;
const client = createCoreClient(clientOptions);
const loadFullClient = async () => (await import("./full-client.ts")).fullClient;
const identity = new Identity({
  client: {
    session: client.session,
    setup: async (...request) => (await loadFullClient()).setup(...request),
    restore: async (...request) => (await loadFullClient()).restore(...request),
  },
  responses,
  clock: browserClock,
  visibility: tabVisibility,
  tabs: browserTabChannel(),
  random: Math.random,
  onLogin: resetScreens,
});
earlyStart?.screen.handOver(async () => (await import("./offline/swap-screens.ts")).swapScreens);
const root = document.getElementById("app");
// Removes the notice for browsers that cannot run this script.
root?.replaceChildren();
const standalone = allFeatures.find(
  ({ standalonePage }) => standalonePage?.path === path.value,
)?.standalonePage;
if (hasProviderAnswer()) {
  void completeProviderLogin(client.session.oidcLoginUrl);
} else if (root !== null && standalone !== undefined) {
  render(standalone.render(), root);
} else if (root !== null) {
  followLocation();
  resumeOffline(identity);
  keepScreens(identity);
  resumeAfterProvider();
  // The requested page's code must not wait for the session.
  const pages = allFeatures.flatMap(({ page }) => page ?? []);
  startPath.value = lastStartPage();
  const match = matchRoute(pages, shownPath.value);
  preload(match?.route.render(match.id));
  drawFirst(earlyStart?.requests.settled() ?? Promise.resolve());
  identity.start();
  effect(() => {
    const principal = identity.status.value?.principal;
    if (principal !== undefined) rememberDeviceAccess(principal !== null && mayListDevices(principal));
    if (principal) updateStartPath(pages, principal.rules);
  });
  render(
    <ClientContext.Provider value={client}>
      <IdentityContext.Provider value={identity}>
        <Boot />
        <Overlay />
      </IdentityContext.Provider>
    </ClientContext.Provider>,
    root,
  );
}
