import "./without-eval.ts";
import { createClient } from "@pi-controller/client";
import { render } from "preact";
import { Boot } from "./boot.tsx";
import { ClientContext, IdentityContext } from "./context.ts";
import { allFeatures } from "./features/all-features.ts";
import { AnswerWatch } from "./identity/answer-watch.ts";
import { browserTabChannel, Identity } from "./identity/identity.ts";
import { resumeAfterProvider } from "./login/return-path.ts";
import { followLocation, ownUrl, path } from "./route/location.ts";
import { watchAddressForCode } from "./setup/code-in-address.ts";
import { browserClock, tabVisibility } from "./time/page-clock.ts";

// Before anything else is done: a set-up code must not stay in the address bar, nor in the history.
watchAddressForCode();

const answers = new AnswerWatch((input, init) => fetch(input, init));
const client = createClient({ baseUrl: ownUrl, fetch: answers.fetch });
const identity = new Identity({
  client,
  answers,
  clock: browserClock,
  visibility: tabVisibility,
  tabs: browserTabChannel(),
  random: Math.random,
});
const root = document.getElementById("app");
// What stands there for browsers that do not come this far.
root?.replaceChildren();
const standalone = allFeatures.find(
  ({ standalonePage }) => standalonePage?.path === path.value,
)?.standalonePage;
if (root !== null && standalone !== undefined) {
  render(standalone.render(), root);
} else if (root !== null) {
  followLocation();
  resumeAfterProvider();
  identity.start();
  render(
    <ClientContext.Provider value={client}>
      <IdentityContext.Provider value={identity}>
        <Boot />
      </IdentityContext.Provider>
    </ClientContext.Provider>,
    root,
  );
}
