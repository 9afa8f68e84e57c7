import "./stops.css";
import type { ComponentChildren } from "preact";
import { useMay, usePrincipal } from "../context.ts";
import type { UiFeature } from "../features/define-feature.ts";
import { forgetFragment } from "../route/location.ts";
import { StopsContext, useLoadedStops } from "./active-stops.ts";
import { StopAnnouncer, StopBanner } from "./stop-banner.tsx";
import { StopButton } from "./stop-button.tsx";
import { STOP_PATH, StopPassContext, useRenewedStopPass } from "./stop-elsewhere.ts";
import { StopPage } from "./stop-page.tsx";

function StopsProvider({ children }: { readonly children: ComponentChildren }) {
  const { via } = usePrincipal();
  const may = useMay();
  const getsPass = via !== "api-token" && via !== "jwt";
  const pass = useRenewedStopPass(getsPass && may("create", "gpio-stops"));
  return (
    <StopPassContext.Provider value={pass}>
      <StopsContext.Provider value={useLoadedStops()}>{children}</StopsContext.Provider>
    </StopPassContext.Provider>
  );
}

function renderStopPage() {
  const fragment = window.location.hash;
  // The fragment holds a credential, so it must not stay in the address bar or the history.
  forgetFragment();
  return <StopPage fragment={fragment} />;
}

export const feature: UiFeature = {
  standalonePage: { path: STOP_PATH, render: renderStopPage },
  headerActions: [{ order: 10, component: () => <StopButton node={null} /> }],
  banners: [
    { order: 0, component: StopAnnouncer },
    { order: 10, component: StopBanner },
  ],
  Provider: StopsProvider,
};
