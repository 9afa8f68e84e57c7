/** Every top-level word with its summary, in the areas of the web UI's navigation. */
export const outline: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  "Getting started": {
    setup: "Create a mesh on this Pi",
    login: "Log in to a mesh",
  },
  Mesh: {
    status: "Show the state of the mesh at a glance",
    problems: "What is wrong now, and what to do about it",
    nodes: "Add, approve, rename, replace and remove Pis, and see their load",
    operations: "The progress of long tasks, such as an update",
    events: "What has happened in the mesh",
    shell: "Open a terminal on a node",
    doctor: "Check a node, and show how to fix each problem",
    mesh: "What all nodes share: time-zone, location, address, flags and locks",
  },
  "Mesh administration": {
    users: "Invite and manage people, and their roles",
    account: "Your own account: change-password, second-factor, api-tokens, logins",
    security: "Audit log, firewall, certificates, keys and signatures",
    backups: "Back up and restore the mesh; the emergency kit",
    updates: "Stay up to date: updates pi-controller|debian|k3s install",
    alerts: "Notifications, and their channels: ntfy, email and webhooks",
    logs: "Show the logs of nodes, an app or a job",
    power: "Restart and shut down nodes",
  },
  Pins: {
    pins: "GPIO, I2C and SPI, and the emergency stop",
  },
  Clusters: {
    clusters: "Kubernetes clusters and their workloads",
  },
  Programs: {
    run: "Run a command on nodes, with your files: now, on a schedule or as a service",
    jobs: "The commands, schedules and services that run has started",
    apps: "Docker Compose apps on nodes, and apps in clusters",
  },
  Home: {
    devices: "Add, read and operate switches, sensors, covers and thermostats",
    rules: "Operate devices by time, by sensor or on an event",
    views: "Your own choice of tiles and charts, and wall tablets",
    history: "Past readings: history device NAME, node NAME or changes NAME",
    mqtt: "The MQTT broker, for Home Assistant and for devices on MQTT",
    apply: "Create and update devices, rules, jobs, apps and more from a file",
    export: "Print them as such a file",
  },
  "On this computer": {
    contexts: "List the meshes that you are logged in to, or switch to one",
    logout: "Log out of a mesh",
    mcp: "Serve the Model Context Protocol to an AI agent",
    completion: "Print the completion script for a shell",
    version: "Show the versions of pictl and of its node",
  },
};
