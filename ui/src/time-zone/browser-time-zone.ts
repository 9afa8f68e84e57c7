/** UTC if the browser cannot tell its zone, which some report as `Etc/Unknown` or as an offset. */
export function browserTimeZone(): string {
  const { timeZone } = new Intl.DateTimeFormat().resolvedOptions();
  return /^[A-Z]\w+\/(?!Unknown)/.test(timeZone) ? timeZone : "UTC";
}
