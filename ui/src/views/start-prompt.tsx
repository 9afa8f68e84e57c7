import { useState } from "preact/hooks";
import { Button } from "../components/button.tsx";
import { usePrincipal } from "../context.ts";
import { useFeaturePages } from "../features/parts.tsx";
import { redirect } from "../route/location.ts";
import { mayOpenPath } from "../route/route.ts";
import { updateStartPath } from "../route/shown-path.ts";
import { chooseHome, hasChosenHome, OVERVIEW } from "../start/start-page.ts";
import { resetScreens, storesScreens } from "../start/stored-screens.ts";
import { HOME_PATH } from "./layout.ts";

/** Lets a user who would start at the overview start at Home instead. */
export function StartPrompt() {
  const { rules } = usePrincipal();
  const pages = useFeaturePages();
  const [isChosen, setChosen] = useState(hasChosenHome);
  if (!mayOpenPath(pages, rules, OVERVIEW)) return null;
  function toggle(): void {
    // The base address is about to show another page, which its stored screen would not match.
    redirect(HOME_PATH + window.location.search);
    resetScreens(storesScreens());
    chooseHome(!isChosen);
    setChosen(!isChosen);
    updateStartPath(pages, rules);
  }
  return <Button text="Start here" aria-pressed={isChosen} onClick={toggle} />;
}
