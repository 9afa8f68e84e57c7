import { useFeaturePages } from "../features/parts.tsx";
import { path } from "../route/location.ts";
import { matchRoute } from "../route/route.ts";
import { HelpLink } from "./help-link.tsx";

/** The current page's link into the manual. It belongs in the page's title row. */
export function PageHelp() {
  return <HelpLink manual={matchRoute(useFeaturePages(), path.value)?.page.manual} />;
}
