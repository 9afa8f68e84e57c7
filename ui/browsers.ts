/** The oldest browsers that the web UI and the manual work in. `index.html` and the guide to the web UI name them too. */
export const BROWSERS = ["chrome96", "edge96", "firefox98", "safari15.4", "ios15.4"];
