<!-- What the distribution holds, once for the directory and for the tarball. -->
<component xmlns="http://maven.apache.org/ASSEMBLY-COMPONENT/2.2.0" xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
           xsi:schemaLocation="http://maven.apache.org/ASSEMBLY-COMPONENT/2.2.0 http://maven.apache.org/xsd/assembly-component-2.2.0.xsd">
  <fileSets>
    <fileSet><directory>bin</directory><outputDirectory>bin</outputDirectory><fileMode>0755</fileMode></fileSet>
    <fileSet><directory>conf</directory><outputDirectory>conf</outputDirectory></fileSet>
    <fileSet>
      <directory>${project.basedir}/..</directory><outputDirectory>/</outputDirectory>
      <includes>
        <include>LICENSE</include><include>NOTICE</include><include>README.md</include><include>docs/**</include>
        <!-- the files that the manual links to -->
        <include>docker/README.md</include><include>docker/*.yml</include><include>docker/grafana/**</include>
        <include>docker/kagami.properties</include>
      </includes>
    </fileSet>
    <fileSet><directory>src/licenses</directory><outputDirectory>licenses</outputDirectory></fileSet>
    <fileSet>
      <directory>${project.build.directory}/release</directory><outputDirectory>/</outputDirectory>
      <includes>
        <include>sbom.cdx.json</include><include>licenses/THIRD-PARTY.txt</include>
        <!-- leaves out the empty directories of jars without a text -->
        <include>licenses/*/*</include>
      </includes>
      <fileMode>0644</fileMode>
    </fileSet>
  </fileSets>
  <dependencySets>
    <dependencySet>
      <outputDirectory>lib</outputDirectory>
      <useProjectArtifact>true</useProjectArtifact>
      <scope>runtime</scope>
    </dependencySet>
  </dependencySets>
</component>
