// The script inside index.html. This folder runs before the polyfills, and imports no code from the rest of the UI or from packages.
import { EarlyScreen } from "./early-screen.ts";
import { earlyRequests, prefetch } from "./prefetch.ts";

const path = window.location.pathname.slice(new URL(document.baseURI).pathname.length);
const [section = ""] = path.split("/");
const session = prefetch(section);
// `chunks.ts` writes this element, except for the development server.
const href = document.querySelector<HTMLMetaElement>("meta[name=page-script]")?.content;
if (href !== undefined)
  document.head.append(Object.assign(document.createElement("link"), { rel: "modulepreload", href }));
globalThis.earlyStart = { requests: earlyRequests, screen: new EarlyScreen(session) };
