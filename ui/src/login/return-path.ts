import { forgetFragment, navigate, path } from "../route/location.ts";
import { isOwnPath, providerErrorOfFragment, providerErrorText } from "./provider-answer.ts";

const KEY = "pi-controller.return-path";

/** Remembers the current page before the browser is redirected to an OpenID provider. */
export function rememberPage(): void {
  window.sessionStorage.setItem(KEY, window.location.pathname + window.location.search);
}

/** The error of the last OpenID login, or "". */
let providerError = "";

/** After an OpenID login, records any error and returns to the remembered page. */
export function resumeAfterProvider(): void {
  const error = providerErrorOfFragment(window.location.hash);
  if (error !== null) {
    providerError = providerErrorText(error);
    forgetFragment();
  }
  const back = window.sessionStorage.getItem(KEY);
  window.sessionStorage.removeItem(KEY);
  if (back !== null && path.value === "/" && isOwnPath(back)) navigate(back);
}

/** The error of the last OpenID login, or "", for the login page. */
export function lastProviderError(): string {
  return providerError;
}
