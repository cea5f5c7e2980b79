# After mvn -Pdist package: docker build --tag lockstep .
# The archive for arm64 has no Java: --platform linux/arm64 --build-arg BASE=eclipse-temurin:25-jre
# No step runs a program, so a machine of either kind builds both images.
ARG BASE=debian:bookworm-slim

FROM scratch AS archive
ARG TARGETARCH
ARG ARCHITECTURE=${TARGETARCH:-amd64}
ADD target/lockstep-*-linux-$ARCHITECTURE.tar.gz /

FROM $BASE
COPY --from=archive /lockstep-*/ /opt/lockstep/
COPY --from=archive /lockstep-*/lockstep /opt/lockstep/lockstep-program
COPY src/dist/container.sh /usr/local/bin/
COPY src/dist/container.sh /usr/local/bin/lockstep
ENV PATH=$PATH:/opt/lockstep
# The folder is /srv/shared; its state and the settings are in /srv/.lockstep. All belong on one volume.
ENV LOCKSTEP_FOLDER=/srv/shared
VOLUME /srv
EXPOSE 8001
# Healthy while the node answers, also without a majority: Swarm would end the nodes that the others wait for.
HEALTHCHECK --start-period=5m --interval=10s --retries=9 CMD lockstep members > /dev/null || exit 1
ENTRYPOINT ["container.sh"]
CMD ["node"]
