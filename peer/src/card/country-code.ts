/** Regions that Unicode names although ISO 3166 assigns them to no country. */
const NOT_COUNTRIES = /^(?:AC|CP|CQ|DG|EA|EU|EZ|IC|QO|TA|UN|X[A-Z]|ZZ)$/;

/** @returns the ISO 3166-1 alpha-2 code in capitals, or undefined if `text` is not one */
export function parseCountryCode(text: string): string | undefined {
  if (!/^[a-z]{2}$/i.test(text)) return undefined;
  const code = text.toUpperCase();
  // Intl also knows aliases and withdrawn codes, such as UK and DD, which the kernel does not.
  if (NOT_COUNTRIES.test(code) || new Intl.Locale(`en-${code}`).region !== code) return undefined;
  const name = new Intl.DisplayNames("en", { type: "region", fallback: "none" }).of(code);
  return name === undefined ? undefined : code;
}
