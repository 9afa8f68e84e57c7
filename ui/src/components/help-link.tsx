import { type ManualPlace, manualUrl } from "@pi-controller/schema";
import { Icon } from "./icon.tsx";

/** Relative to the page's `<base>`. Importing the absolute URL would make every form need a browser, also in unit tests. */
const BASE = ".";

interface Properties {
  /** Defaults to the manual's first page. */
  readonly manual?: ManualPlace;
  readonly children: string;
}

/** A link into the manual. It opens a new tab, so that a half-filled form survives. */
export function ManualLink({ manual, children }: Properties) {
  return (
    <a href={manualUrl(BASE, manual)} target="_blank" rel="noopener">
      {children}
    </a>
  );
}

/** The quiet link beside a title or a message. Renders nothing without a place. */
export function HelpLink({ manual }: { readonly manual: ManualPlace | undefined }) {
  if (manual === undefined) return null;
  return (
    <a class="help-link" href={manualUrl(BASE, manual)} target="_blank" rel="noopener">
      <Icon name="unknown" />
      Help
    </a>
  );
}
