/** Whether this is the name of an IANA time zone, such as Europe/Berlin. */
export function isTimeZone(timeZone: string): boolean {
  // Intl accepts abbreviations, but reads BST as Bangladesh, and EST as a zone without daylight saving time.
  if (/^(?!UTC|GMT)[a-z]{3}$/i.test(timeZone)) return false;
  try {
    return /^[A-Za-z]/.test(new Intl.DateTimeFormat("en", { timeZone }).resolvedOptions().timeZone);
  } catch {
    return false;
  }
}
