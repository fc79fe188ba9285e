/** Follows the procedures that bring back lost data or a lost cluster. */
import './procedures/backup';
import './procedures/majority';
import './procedures/damaged-files';
import './procedures/partitions';
import './procedures/leaderless';
