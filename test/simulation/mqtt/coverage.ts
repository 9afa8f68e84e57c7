/** The situations in which an invariant could fail. A run counts them, since one without any would prove nothing. */
export const situations = [
  "freezerOutlastsNode",
  "freezerOutOfReach",
  "freezerRestored",
  "addedWhileOn",
  "addedWhileOff",
  "endedByOwnLimit",
  "blockedHeaterToldOff",
  "blockedHeaterToldAgain",
  "heaterOnAfterPowerCut",
  "sensorFresh",
  "sensorExpired",
  "deadSensorReplayed",
  "probeMissing",
  "readingOutlastsNode",
  "shownOff",
  "onButUnheard",
  "gestureFired",
  "gestureRepeated",
  "firstWetFired",
  "laterWetFired",
  "stopWhileMoving",
  "shutterBlockedWhileOpen",
] as const;

export type Situation = (typeof situations)[number];
