/** The page that a rule's alert links to. A single device's page is preferred: it has the readings, and more people may open it. */
export function alertPage(rule: string, devices: readonly string[] = []): string {
  return devices.length === 1 ? `devices/${devices[0]}` : `rules?rule=${rule}`;
}
