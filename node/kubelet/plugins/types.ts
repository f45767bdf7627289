// What a kind of plugin brings to be served: its handler. The watcher finds plugins and speaks with them about their
// registration; what they are for, it does not know.

/** A plugin as it describes itself. */
export interface Plugin {
  /** `CSIPlugin`, `DevicePlugin`. */
  readonly type: string
  /** Unique among those of its type: the name of the driver, or of the resource. */
  readonly name: string
  /** The socket at which it serves what it is for. */
  readonly endpoint: string
  /** Of that service, in the plugin's own spelling. */
  readonly versions: readonly string[]
  /** The socket at which it registers; it stands for one life of the plugin. */
  readonly socket: string
}

/** Serves the plugins of one type. Calls for one socket never overlap; those for different sockets do. */
export interface PluginHandler {
  /**
   * Takes the plugin into service, in place of one with the same name that is there already. A rejection is told to the
   * plugin, and the registration is tried again later; it should be pluginRefused if the plugin itself is the reason.
   */
  register(plugin: Plugin): Promise<void>
  /**
   * The plugin's socket is gone, as when it is upgraded: another one may have taken its name meanwhile. What it has set
   * up stays.
   */
  deregister(plugin: Plugin): Promise<void>
}
