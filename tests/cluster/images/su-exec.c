/* su-exec USER:GROUP COMMAND...: runs a command as another user, specified by IDs.
 * The process stays the same, so signals reach the command. */
#include <errno.h>
#include <grp.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

int main(int count, char **arguments) {
    unsigned user, group;
    if (count < 3 || sscanf(arguments[1], "%u:%u", &user, &group) != 2) {
        fprintf(stderr, "usage: su-exec user:group command [argument...]\n");
        return 2;
    }
    gid_t only_group = group;
    if (setgroups(1, &only_group) != 0) {
        /* The message of the original, which the module's diagnosis knows. */
        fprintf(stderr, "su-exec: setgroups(%u): %s\n", group, strerror(errno));
        return 1;
    }
    if (setgid(group) != 0 || setuid(user) != 0) {
        perror("su-exec: cannot change the user");
        return 1;
    }
    execvp(arguments[2], arguments + 2);
    perror(arguments[2]);
    return 127;
}
