/** The locale whose numbers the user reads, such as `de_DE.UTF-8`. Undefined for that of programs. */
export function localeOf(env: NodeJS.ProcessEnv): string | undefined {
  const locale = ["LC_ALL", "LC_NUMERIC", "LANG"].map((name) => env[name]).find(Boolean);
  return locale === undefined || /^(C|POSIX)\b/.test(locale) ? undefined : locale;
}
