/** The fields of an `App`. Servers and pages share one, so each function that takes a part of it accepts them all. */
export const appNames = ['slices', 'version', 'migrations', 'commandMigrations', 'activation'] as const
