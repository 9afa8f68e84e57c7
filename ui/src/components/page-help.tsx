import { useFeaturePages } from "../features/parts.tsx";
import { matchRoute } from "../route/route.ts";
import { shownPath } from "../route/shown-path.ts";
import { HelpLink } from "./help-link.tsx";

/** The current page's link into the manual. It belongs in the page's title row. */
export function PageHelp() {
  return <HelpLink manual={matchRoute(useFeaturePages(), shownPath.value)?.page.manual} />;
}
